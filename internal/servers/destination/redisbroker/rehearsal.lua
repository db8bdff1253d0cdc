-- Runs the function script on copies of the keys that it names, and returns the commands that it sent. No other client
-- runs in between, and nothing is left behind. The last two arguments are the databases of the originals and the copies.
local stage = table.remove(ARGV)
local home = table.remove(ARGV)
local sent, copied = {}, {}
local reachesBeyondStage = {publish = true, spublish = true, flushall = true, swapdb = true, move = true, copy = true}

local function rehearse(call)
  return function(...)
    local words = {...}
    for i, word in ipairs(words) do
      words[i] = tostring(word)
    end
    local name = string.lower(words[1])
    if name == 'select' then
      home = words[2]
      return {ok = 'OK'}
    end
    sent[#sent + 1] = words
    if reachesBeyondStage[name] then
      return 0
    end
    if home ~= stage then
      redis.call('SELECT', home)
      for i = 2, #words do -- any word may be a key
        copied[words[i]] = copied[words[i]] or redis.call('COPY', words[i], words[i], 'DB', stage)
      end
    end
    redis.call('SELECT', stage)
    return call(...)
  end
end

local standIn = setmetatable({call = rehearse(redis.call), pcall = rehearse(redis.pcall), set_repl = function() end}, {__index = redis})
redis.set_repl(redis.REPL_NONE)
pcall(script, standIn, standIn)
redis.call('SELECT', stage)
for _, key in ipairs(redis.call('KEYS', '*')) do
  redis.call('DEL', key)
end
return sent
