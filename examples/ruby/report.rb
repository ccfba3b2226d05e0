# Writes a report under a lock. Usage: ruby report.rb bug|fix
#
# `bug` tests that the lock is free and then sets it, so two workers can both find it free.
# `fix` does both with one `SET NX`.
require "redis"

def acquire(redis)
  return redis.set("report:lock", "taken", nx: true) if ARGV[0] == "fix"

  redis.get("report:lock").nil? && redis.set("report:lock", "taken")
end

$stdout.sync = true
redis = Redis.new(url: ENV.fetch("REDIS_URL"))
sleep 1 until acquire(redis)
puts "overtake: mark holds"
sleep 1
puts "overtake: unmark holds"
redis.del("report:lock")
