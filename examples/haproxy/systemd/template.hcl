consul {
	token_file = "/etc/disco/haproxy.token"
}

template {
	source      = "/etc/disco/haproxy/haproxy.ctmpl"
	destination = "/run/disco-haproxy-template/haproxy.cfg"
	check       = "haproxy -c -f {{.Src}}"
	command     = "systemctl reload-or-restart disco-haproxy"
	on_fail     = "rollback"
}
