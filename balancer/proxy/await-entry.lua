-- "lua.await_entry SECONDS" waits until the route map contains the key in txn.awaited. HAProxy's own rules would check
-- again only when data arrives. A process that has been replaced gets no more entries, so it stops waiting.
local entries = Map.new(os.getenv("DISCO_ROUTES_MAP"), Map._beg)

core.register_action("await_entry", { "tcp-req", "http-req" }, function(txn, seconds)
	local key = txn:get_var("txn.awaited")
	for _ = 1, seconds * 50 do
		local is_stopping = txn.f:stopping()
		local is_replaced = (is_stopping == true or is_stopping == 1) and txn:get_var("proc.has_successor")
		if is_replaced or entries:lookup(key) then
			return
		end
		core.msleep(20)
	end
end, 1)
