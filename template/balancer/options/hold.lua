-- "lua.await_deployment" makes a request wait while the route map says that `disco deploy` is holding its backend. After
-- that, the backend's own retries begin. HAProxy calls the action again after each pause, and if the client leaves.
local entries = Map.new(os.getenv("DISCO_ROUTES_MAP"), Map._beg)
local poll_ms = 200
-- The entry stays if the balancer dies, so the wait has its own limit.
local wait_ms_max = 10 * 60 * 1000
-- Many requests are released over this time, so that they can share connections, and do not overrun a cold application.
local release_ms_max = 2500

-- A replaced process gets no updates, so its entry would never go away. Before HAProxy 3.1, true is returned as 1.
local function is_replaced(txn)
	local stopping = txn.f:stopping()
	return stopping == true or stopping == 1
end

-- HAProxy logs an error if an action still waits after the client has left. An upload that has filled the buffer cannot
-- receive more data either.
local function has_client_left(txn)
	return not txn.req:may_recv() and txn.req:input() < 32768
end

local function pause(ms)
	act.wake_time(ms)
	return act.YIELD
end

core.register_action("await_deployment", { "tcp-req", "http-req" }, function(txn)
	local now_ms = txn.f:date(0, "ms")
	local since_ms = txn:get_var("txn.held_ms") or now_ms
	txn:set_var("txn.held_ms", since_ms)
	if has_client_left(txn) or now_ms - since_ms > wait_ms_max then return act.CONTINUE end

	if entries:lookup("hold://" .. txn.f:be_name() .. "/") then
		if not is_replaced(txn) then return pause(poll_ms) end

		txn:set_var("txn.stranded", 1)
		return act.CONTINUE
	end

	local spread_ms = math.min(4 * txn.f:be_conn(), release_ms_max)
	local release_ms = txn:get_var("txn.release_ms") or now_ms + math.random(0, spread_ms)
	txn:set_var("txn.release_ms", release_ms)
	return now_ms < release_ms and pause(release_ms - now_ms) or act.CONTINUE
end)
