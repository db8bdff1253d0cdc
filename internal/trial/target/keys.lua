-- Makes the keys in its further arguments older, and returns the name and the time of expiry of each key that has one.
local databaseCount, maxKeys = tonumber(ARGV[1]), tonumber(ARGV[2])
local agingByName, expiries = {}, {}
for i = 3, #ARGV, 2 do
  agingByName[ARGV[i]] = tonumber(ARGV[i + 1])
end

local time, database = redis.call('TIME'), 0
while database < databaseCount and not redis.pcall('SELECT', database).err do
  for _, key in ipairs(redis.call('KEYS', '*')) do
    local name, left = database .. ' ' .. key, redis.call('PTTL', key)
    if left > 0 and agingByName[name] then
      left = math.max(1, left - agingByName[name])
      redis.call('PEXPIRE', key, string.format('%.0f', left))
    end
    if left > 0 and #expiries < 2 * maxKeys then
      table.insert(expiries, name)
      table.insert(expiries, time[1] * 1000 + time[2] / 1000 + left)
    end
  end
  database = database + 1
end
return expiries
