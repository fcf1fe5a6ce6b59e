# SPDX-License-Identifier: Apache-2.0
# Calls the manual's weir.rb for languages.test, which describes the protocol.
require_relative "weir"

def read_items(channel, cursor, accepts)
  seen = []
  take = ->(value) { seen.size == accepts ? raise(IOError, "full") : seen << value }
  reader = Weir::Reader.new(channel, cursor)
  begin
    reader.read(take, ->(reason) { take.call("gap: #{reason}") })
  rescue IOError, Weir::Error => e
    seen << "error: #{e.message}"
  end
  seen << reader.cursor
end

def run(call, *arguments)
  return read_items(*arguments) if call == "items"
  return Weir.publish(*arguments) && nil if call == "publish"
  return Weir.public_send(call, *arguments) unless call == "read"

  seen = []
  seen << Weir.read(*arguments, ->(event) { seen << event },
                    ->(reason) { seen << "gap: #{reason}" })
rescue Weir::Error, Timeout::Error => e
  e.message
end

$stdout.sync = true
$stdin.each_line do |line|
  puts JSON.generate(run(*JSON.parse(line).values), allow_nan: true, max_nesting: false)
end
