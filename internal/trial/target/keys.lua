-- Returns the server's time in milliseconds, and the name and the time to live of each key that has one.
local databaseCount, maxKeys = tonumber(ARGV[1]), tonumber(ARGV[2])
local time, database, expiries = redis.call('TIME'), 0, {}
while database < databaseCount and not redis.pcall('SELECT', database).err do
  for _, key in ipairs(redis.call('KEYS', '*')) do
    local left = redis.call('PTTL', key)
    if left > 0 and #expiries < 2 * maxKeys then
      table.insert(expiries, database .. ' ' .. key)
      table.insert(expiries, left)
    end
  end
  database = database + 1
end
return {time[1] * 1000 + time[2] / 1000, expiries}
