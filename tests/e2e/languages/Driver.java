// SPDX-License-Identifier: Apache-2.0
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.GsonBuilder;
import com.google.gson.JsonElement;
import java.io.IOException;
import java.io.PrintStream;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.FutureTask;

/** Calls the manual's Weir.java for languages.test, which describes the protocol. */
final class Driver {
    String call, channel, key, cursor, secret, user, body;
    JsonElement event;
    Map<String, String> headers;
    int accepts, seconds;

    void take(ArrayList<Object> seen, Object value) throws SQLException {
        if (seen.size() == accepts) {
            throw new SQLException("full");
        }
        seen.add(value);
    }

    Object readItems() throws InterruptedException {
        var seen = new ArrayList<Object>();
        var reader = new Weir.Reader(channel, cursor);
        try {
            reader.read(item -> take(seen, item), reason -> take(seen, "gap: " + reason));
        } catch (SQLException | IOException error) {
            seen.add("error: " + error.getMessage());
        }
        seen.add(reader.cursor);
        return seen;
    }

    Object run() throws Exception {
        return switch (call) {
            case "publish" -> {
                if (seconds > 0) {
                    Weir.publish(channel, event, key, Duration.ofSeconds(seconds));
                } else {
                    Weir.publish(channel, event, key);
                }
                yield null;
            }
            case "publish_twice" -> { // at once, which takes two connections
                var other = new FutureTask<>(() -> {
                    Weir.publish(channel, 1, "a");
                    return null;
                });
                new Thread(other).start();
                Weir.publish(channel, 1, "a");
                yield other.get();
            }
            case "read" -> {
                var seen = new ArrayList<Object>();
                seen.add(Weir.read(channel, cursor, seen::add,
                    reason -> seen.add("gap: " + reason)));
                yield seen;
            }
            case "items" -> readItems();
            case "token" -> Weir.token(secret, user);
            case "segment" -> Weir.segment(user);
            case "verify" -> Weir.verify(secret, headers::get, body.getBytes(UTF_8));
            default -> throw new IllegalArgumentException(call);
        };
    }

    public static void main(String[] arguments) throws Exception {
        var gson = new GsonBuilder().serializeNulls().create();
        var out = new PrintStream(System.out, true, UTF_8);
        for (var in = new Scanner(System.in, UTF_8); in.hasNextLine();) {
            try {
                out.println(gson.toJson(gson.fromJson(in.nextLine(), Driver.class).run()));
            } catch (IOException error) {
                out.println(gson.toJson(error.toString()));
            }
        }
    }
}
