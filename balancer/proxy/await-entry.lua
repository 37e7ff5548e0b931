-- "lua.await_entry SECONDS" waits until the route map contains the key in txn.awaited. HAProxy's own rules would check
-- again only when data arrives.
local entries = Map.new(os.getenv("DISCO_ROUTES_MAP"), Map._beg)

core.register_action("await_entry", { "tcp-req", "http-req" }, function(txn, seconds)
	local key = txn:get_var("txn.awaited")
	for _ = 1, seconds * 50 do
		if entries:lookup(key) then
			return
		end
		core.msleep(20)
	end
end, 1)
