<?php
// SPDX-License-Identifier: Apache-2.0
// Calls the manual's weir.php for languages.test, which describes the protocol.
require 'weir.php';

set_error_handler(fn ($level, $message) => throw new ErrorException($message));

function read_page(object $r): array
{
    $seen = new ArrayObject();
    $cursor = Weir\read($r->channel, $r->cursor, $seen->append(...),
        fn ($reason) => $seen->append("gap: $reason"));
    return [...$seen, $cursor];
}

function read_items(object $r): array
{
    $seen = new ArrayObject();
    $take = fn ($value) => count($seen) === $r->accepts
        ? throw new RuntimeException('full') : $seen->append($value);
    $reader = new Weir\Reader($r->channel, $r->cursor);
    try {
        $reader->read($take, fn ($reason) => $take("gap: $reason"));
    } catch (RuntimeException $error) {
        $seen->append('error: ' . $error->getMessage());
    }
    return [...$seen, $reader->cursor];
}

while ($line = fgets(STDIN)) {
    $r = json_decode($line);
    try {
        $result = match ($r->call) {
            'publish' => Weir\publish($r->channel, $r->event, $r->key,
                ...(array) ($r->seconds ?? [])),
            'read' => read_page($r),
            'items' => read_items($r),
            'token' => Weir\token($r->secret, $r->user),
            'segment' => Weir\segment($r->user),
            'verify' => Weir\verify($r->secret, (array) $r->headers, $r->body),
        };
    } catch (RuntimeException $error) {
        $result = $error->getMessage();
    }
    // An infinite number becomes 0.
    echo json_encode($result, JSON_PARTIAL_OUTPUT_ON_ERROR), "\n";
}
