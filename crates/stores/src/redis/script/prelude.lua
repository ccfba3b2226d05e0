-- What a script finds beside Lua's own libraries. `server` are the functions that the server itself has.
local server = ...
local pcall_, xpcall_, error_, type_, tostring_, getmetatable_ = pcall, xpcall, error, type, tostring, getmetatable

-- The text of an error begins with its kind.
local function failure(text)
  if text:sub(1, 1) ~= '-' then return { err = 'ERR ' .. text } end
  text = text:sub(2)
  return { err = text:find(' ', 1, true) and text or 'ERR ' .. text }
end

local function of_one_text(make)
  return function(...)
    if select('#', ...) ~= 1 or type_(...) ~= 'string' then return failure('wrong number or type of arguments') end
    return make(...)
  end
end

-- What `redis.call` and `redis.pcall` are, is set when a script begins.
redis = {
  error_reply = of_one_text(function(text) return failure(text:sub(1, 1) == '-' and text or '-' .. text) end),
  status_reply = of_one_text(function(text) return { ok = text } end),
  sha1hex = function(...)
    if select('#', ...) ~= 1 then error_(failure('wrong number of arguments'), 0) end
    return server.sha1hex(tostring_((...) or ''))
  end,
  log = function() end,
  debug = function() end,
  breakpoint = function() return false end,
  replicate_commands = function() return true end,
  set_repl = function(targets)
    if targets ~= redis.REPL_ALL then server.abort('redis.set_repl') end
  end,
  setresp = function(version)
    if version == 3 then server.abort('redis.setresp(3)') end
    if version ~= 2 then error_(failure('RESP version must be 2 or 3.'), 0) end
  end,
  acl_check_cmd = function() server.abort('redis.acl_check_cmd') end,
  LOG_DEBUG = 0, LOG_VERBOSE = 1, LOG_NOTICE = 2, LOG_WARNING = 3,
  REPL_NONE = 0, REPL_AOF = 1, REPL_SLAVE = 2, REPL_REPLICA = 2, REPL_ALL = 3,
  REDIS_VERSION = server.version, REDIS_VERSION_NUM = 0x0007000f,
}
cjson, bit, math.random, math.randomseed = server.cjson, server.bit, server.random, server.randomseed
cmsgpack, struct = server.cmsgpack, server.struct

-- An error of a command comes between two marks.
local function of_command(what)
  return type_(what) == 'userdata' and tostring_(what):match('\1(.*)\2')
end

-- The message of an error that a library of the server has raised.
local function of_library(what)
  return type_(what) == 'userdata' and tostring_(what):match('^runtime error: ([^\n]*)')
end

-- Passes on the results of a protected call, unless the script was aborted.
local function unless_fatal(ok, ...)
  if not ok and server.is_fatal((...)) then error_((...), 0) end
  return ok, ...
end

-- Errors are tables; whoever catches one gets its text.
local function caught(ok, ...)
  local what = ...
  if ok then return ok, ... end
  if type_(what) == 'table' and type_(what.err) == 'string' then return false, what.err end
  return false, of_command(what) or of_library(what) or what
end
function pcall(...) return caught(unless_fatal(pcall_(...))) end

-- Lua runs the handler of an abort, and any finalizer, without the hook that counts steps.
function xpcall(code, handler)
  return unless_fatal(xpcall_(code, function(what)
    if server.is_fatal(what) then return what end
    return handler(what)
  end))
end
function newproxy() server.abort('newproxy') end

local resume = coroutine.resume
function coroutine.resume(...) return unless_fatal(resume(...)) end

-- Lua 5.1 matches patterns recursively on the C stack, without a depth check.
local MAX_PATTERN = 4096
for _, name in ipairs({ 'find', 'match', 'gmatch', 'gfind', 'gsub' }) do
  local search = string[name]
  string[name] = function(text, pattern, ...)
    if type_(pattern) == 'string' and #pattern > MAX_PATTERN and not (name == 'find' and select(2, ...)) then
      server.abort('Lua patterns of more than ' .. MAX_PATTERN .. ' bytes')
    end
    return search(text, pattern, ...)
  end
end
dofile, loadfile, print = nil

-- What one script changed, others would find: none of these tables can be written.
local readonly, refusal = {}, 'Attempt to modify a readonly table'
local setmetatable_, rawset_ = setmetatable, rawset
local function refuse() error_(refusal, 2) end
local function lock(from)
  local meta = setmetatable_({}, { __newindex = refuse, __metatable = false })
  local seen = setmetatable_({}, { __index = from, __newindex = refuse, __metatable = meta })
  readonly[seen], readonly[meta] = true, true
  return seen
end
function setmetatable(table, ...)
  if readonly[table] then error_(refusal, 0) end
  return setmetatable_(table, ...)
end
function rawset(table, ...)
  if readonly[table] then error_(refusal, 0) end
  return rawset_(table, ...)
end

local insert = table.insert
function table.insert(list, ...)
  if readonly[list] then error_(refusal, 0) end
  return insert(list, ...)
end

local known, own = _G, redis
for _, name in ipairs({ 'redis', 'cjson', 'cmsgpack', 'struct', 'bit', 'string', 'table', 'math', 'coroutine' }) do
  known[name] = lock(known[name])
end
getmetatable_('').__metatable = lock({ __index = string })
-- All that a script sees.
local seen = lock(function(_, name)
  local value = known[name]
  if value == nil then error_("Script attempted to access nonexistent global variable '" .. tostring_(name) .. "'", 2) end
  return value
end)
_G = seen

-- No script may reach the real globals, or load bytecode, which Lua does not verify.
local getfenv_, setfenv_, loadstring_ = getfenv, setfenv, loadstring
local function from_caller(target)
  local level = tonumber(target or 1)
  return level and level >= 1 and level + 1 or target
end
function getfenv(target)
  local environment = getfenv_(from_caller(target))
  return environment == known and seen or environment
end
function setfenv(target, environment)
  if getfenv_(from_caller(target)) == known then error_(refusal, 2) end
  return (setfenv_(from_caller(target), environment))
end
function loadstring(text, name)
  if string.byte(text) == 27 then return nil, 'attempt to load a binary chunk' end
  local code, why = unless_fatal(loadstring_(text, name))
  if not code then return nil, why end
  return setfenv_(code, seen)
end
function load(reader, name)
  local pieces = {}
  for piece in reader do
    if piece == '' then break end
    pieces[#pieces + 1] = piece
  end
  return loadstring(table.concat(pieces), name or '=(load)')
end

local collectgarbage_ = collectgarbage
function collectgarbage(option, ...)
  if option == 'stop' or option == 'setpause' or option == 'setstepmul' then
    server.abort('collectgarbage("' .. option .. '")')
  end
  return collectgarbage_(option, ...)
end

local function run(code, keys, args)
  KEYS, ARGV = keys, args
  return xpcall_(code, function(what)
    if server.is_fatal(what) then return what end
    if of_library(what) and not of_command(what) then
      what = 'user_script:' .. (server.line() or '?') .. ': ' .. of_library(what)
    end
    local why = of_command(what)
    if why then what = { err = why } end
    if type_(what) ~= 'table' then what = { err = 'ERR ' .. tostring_(what) } end
    what.line = server.line()
    return what
  end)
end
return seen, run, own
