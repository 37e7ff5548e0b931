consul {
	token_file = "/etc/disco/haproxy.token"
	# After a reboot, HAProxy waits until the agent responds.
	retry { max_backoff = "2s" }
}

template {
	source      = "/etc/disco/haproxy/haproxy.ctmpl"
	destination = "/run/disco-haproxy-template/haproxy.cfg"
	check       = "haproxy -c -f {{.Src}}"
	command     = "systemctl reload-or-restart disco-haproxy"
	on_fail     = "rollback"
}
