-- "lua.await_deployment" makes a request wait while the route map says that `disco deploy` is holding its backend. After
-- that, the backend's own retries begin.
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

core.register_action("await_deployment", { "tcp-req", "http-req" }, function(txn)
	local key = "hold://" .. txn.f:be_name() .. "/"
	local function must_wait()
		return entries:lookup(key) and not is_replaced(txn)
	end

	for _ = 1, wait_ms_max // poll_ms do
		core.msleep(poll_ms)
		if has_client_left(txn) then return end

		if not must_wait() then
			-- If the first requests make the new version fail, the others are held again.
			core.msleep(math.random(0, math.min(4 * txn.f:be_conn(), release_ms_max)))
			if not must_wait() or has_client_left(txn) then return end
		end
	end
end)
