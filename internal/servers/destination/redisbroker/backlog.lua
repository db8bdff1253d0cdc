-- Counts what waits in the keys, all at one moment. ARGV has the database of each key. A row of the result is the key's
-- index, a stream's group, the number of elements, the unacknowledged and the redelivered entries, and the highest scores.
local rows = {}

local function addGroup(index, key, fields)
  local group = {}
  for i = 1, #fields, 2 do
    group[fields[i]] = fields[i + 1]
  end
  local redelivered = 0
  for _, entry in ipairs(redis.call('XPENDING', key, group.name, '-', '+', 1000)) do
    redelivered = redelivered + (entry[4] > 1 and 1 or 0)
  end
  -- The server's own count, lag, is wrong after a deletion or a restart.
  local unread = #redis.call('XRANGE', key, '(' .. group['last-delivered-id'], '+')
  rows[#rows + 1] = {index, group.name, unread, group.pending, redelivered, {}}
end

for i, key in ipairs(KEYS) do
  redis.call('SELECT', ARGV[i])
  local kind = redis.call('TYPE', key).ok
  local count = ({list = 'LLEN', zset = 'ZCARD', set = 'SCARD', hash = 'HLEN'})[kind]
  if kind == 'stream' then
    for _, fields in ipairs(redis.call('XINFO', 'GROUPS', key)) do
      addGroup(i - 1, key, fields)
    end
  else
    local scores = {}
    for n, value in ipairs(kind == 'zset' and redis.call('ZRANGE', key, -200, -1, 'WITHSCORES') or {}) do
      scores[#scores + 1] = n % 2 == 0 and value or nil
    end
    rows[#rows + 1] = {i - 1, '', count and redis.call(count, key) or 0, 0, 0, scores}
  end
end
return rows
