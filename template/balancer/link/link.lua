-- Changes the status of an application's response before HAProxy decides whether to retry the request. No built-in
-- action runs that early.
core.register_action("mask_status", { "tcp-res" }, function(txn)
	txn.http:res_set_status(925)
end)
