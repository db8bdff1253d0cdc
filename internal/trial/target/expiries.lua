-- Lists the distinct times to live of the keys in seconds, and then makes the keys and the pending stream entries older.
-- It returns that list, how many it has changed, whether it could change all, and the renewed keys whose change it has put off.
local longestLease, precision, by = tonumber(ARGV[1]), tonumber(ARGV[2]), tonumber(ARGV[3])
local onlyLeases, databaseCount, spared = ARGV[4] == '1', tonumber(ARGV[5]), tonumber(ARGV[6])
local seen, expiries, changed, isComplete = {}, {}, 0, true
local isRenewed, putOff = {}, {}
for i = 7, #ARGV do
  isRenewed[ARGV[i]] = true
end

local function agePendingEntries(key)
  for _, group in ipairs(redis.call('XINFO', 'GROUPS', key)) do
    for _, entry in ipairs(redis.call('XPENDING', key, group[2], '-', '+', 1000000)) do
      local id, owner, idle = unpack(entry)
      if #redis.call('XRANGE', key, id, id) > 0 then -- a claim would acknowledge an entry that was trimmed
        redis.call('XCLAIM', key, group[2], owner, 0, id, 'IDLE', idle + by, 'JUSTID')
        changed = changed + 1
      end
    end
  end
end

local function age(key, name, left)
  local kind = redis.call('TYPE', key).ok
  if kind == 'stream' then
    agePendingEntries(key)
  end
  local mayBeLease = left <= longestLease and kind ~= 'stream' and kind ~= 'list'
  if left > spared and (mayBeLease or not onlyLeases) then
    changed = changed + 1
    if isRenewed[name] then
      return table.insert(putOff, name)
    end
    -- With a time in the past, the server would tell its subscribers of a deletion, and not of an expiry.
    -- A key must not end up among the spared ones, because no later step would end it.
    redis.call('PEXPIRE', key, string.format('%.0f', left - by > 2 * spared and left - by or 1))
  end
end

local database = 0
while database < databaseCount and not redis.pcall('SELECT', database).err do
  for _, key in ipairs(redis.call('KEYS', '*')) do
    local left = redis.call('PTTL', key)
    local seconds = precision * math.ceil(left / 1000 / precision)
    if left > 0 and left <= longestLease and not seen[seconds] then
      seen[seconds], expiries[#expiries + 1] = true, seconds
    end
    if by > 0 and not pcall(age, key, database .. ' ' .. key, left) then
      isComplete = false
    end
  end
  database = database + 1
end
return {expiries, changed, isComplete and 1 or 0, putOff}
