-- Decides when hold.lua may release a request in a cluster. Each open request needs its own connection of the link, and
-- a burst of TLS handshakes or retries can stall all sites of both machines. So a request waits while many others are
-- still connecting, and while the other machine only hands them back. Delivered requests do not count, however long
-- they stay open.
release_gate = {}

local connecting_max = 32
-- This is the longest connect timeout. No rule runs if an attempt fails or its client leaves, so a place must expire.
local connect_ms_max = 4000
-- A request is handed back every second for as long as its instance does not listen. hold.ctmpl has the same figure.
local refusal_ms_max = 2000

-- Each thread has its own copy of these. `places` maps a backend to the expiry times of its tickets.
local places, last_ticket, places_max = {}, 0, nil

local function has_free_place(backend, now_ms)
	places_max = places_max or math.max(2, connecting_max // core.get_info().Nbthread)

	local taken, count = places[backend] or {}, 0
	for ticket, expiry_ms in pairs(taken) do
		if expiry_ms <= now_ms then taken[ticket] = nil else count = count + 1 end
		if count >= places_max then return false end
	end
	return true
end

-- Returns whether the backend is busy with requests that none of its instances accepts yet.
function release_gate.is_refusing(txn, backend, now_ms)
	local age_ms = now_ms - (txn:get_var("proc.refused_" .. backend) or 0)
	return math.abs(age_ms) < refusal_ms_max and txn.f:be_conn() > connecting_max
end

function release_gate.is_open(txn, backend, now_ms)
	if release_gate.is_refusing(txn, backend, now_ms) then return false end
	return has_free_place(backend, now_ms) or txn.f:be_conn() <= connecting_max
end

-- Gives a request a place until it has connected, and makes it report its attempts.
function release_gate.enter(txn, backend, now_ms)
	last_ticket = last_ticket + 1
	txn:set_var("txn.ticket", last_ticket)

	if not has_free_place(backend, now_ms) then return end
	places[backend] = places[backend] or {}
	places[backend][last_ticket] = now_ms + connect_ms_max
end

-- Returns false for a server that has been ejected or removed. The fetch raises an error for a deleted server, and
-- returns true as 1 before HAProxy 3.1.
local function is_up(txn, server)
	local exists, result = pcall(txn.f.srv_is_up, txn.f, server)
	return exists and (result == true or result == 1)
end

-- Records that the current server has handed the request back, and returns how many such servers are still up.
local function count_refusing_servers(txn)
	local servers, current = txn:get_var("txn.refused_by") or "", "<" .. txn.f:srv_name() .. ">"
	if not servers:find(current, 1, true) then servers = servers .. current end
	txn:set_var("txn.refused_by", servers)

	local count = 0
	for server in servers:gmatch("<(.-)>") do
		if is_up(txn, server) then count = count + 1 end
	end
	return count
end

-- HAProxy calls this action when an attempt has connected, and again when its response begins.
core.register_action("note_attempt", { "tcp-res" }, function(txn)
	local backend, status = txn.f:be_name(), txn.f:status()
	if places[backend] then places[backend][txn:get_var("txn.ticket")] = nil end
	if not status then return end

	-- A local application's own 425 is not masked yet.
	local is_handed_back = status == 425 and txn.f:srv_name():find("%.link%-%x+%.%x+$")
	if not is_handed_back then
		txn:unset_var("proc.refused_" .. backend)
	elseif count_refusing_servers(txn) >= txn.f:nbsrv() then
		txn:set_var("proc.refused_" .. backend, txn.f:date(0, "ms"))
	end
end)
