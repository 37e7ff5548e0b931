-- Asks the balancer to verify passwords with slow hashes (password-service.ts), because computing them here would block
-- an HAProxy thread.

-- The C library has the same limit.
local password_bytes_max = 511
local timeout_seconds = 60
-- A balancer that restarts is back within this many attempts.
local attempts_max, pause_ms = 20, 250

-- Checksums of verified passwords. These users can log in without the balancer until the next reload.
local cache_size_max = 4096
local cache, cache_size = {}, 0

local function remember(key)
	if cache_size == cache_size_max then
		cache, cache_size = {}, 0
	end
	cache[key] = true
	cache_size = cache_size + 1
end

local function ask(address, question)
	local deadline = core.now().sec + timeout_seconds
	for _ = 1, attempts_max do
		local socket = core.tcp()
		socket:settimeout(timeout_seconds)
		local result = socket:connect(address) and socket:send(question) and socket:receive("*l")
		socket:close()

		if result or core.now().sec >= deadline then
			return result
		end
		core.msleep(pause_ms)
	end
end

-- "lua.verify_password ADDRESS VARIABLE HASH" sets the variable to "right", "wrong" or "unknown".
core.register_action("verify_password", { "http-req" }, function(txn, address, variable, hash)
	local password = txn.sf:http_auth_pass()
	if #password > password_bytes_max then
		txn:set_var(variable, "wrong")
		return
	end

	local key = txn.c:digest(hash .. " " .. password, "sha256")
	local result = cache[key] and "right" or ask(address, txn.sf:src() .. " " .. hash .. " " .. txn.sc:hex(password) .. "\n") or "unknown"
	txn:set_var(variable, result)

	if result == "unknown" then
		txn:set_var("txn.refused", "password")
	elseif result == "right" and not cache[key] then
		remember(key)
	end
end, 3)
