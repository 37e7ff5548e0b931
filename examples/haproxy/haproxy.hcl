# HAPROXY_SOCKET_DIR=/run/haproxy disco-template -config haproxy.hcl
# If HAProxy refuses the new file, the old one stays.
template {
	source      = "haproxy.ctmpl"
	destination = "/etc/haproxy/haproxy.cfg"
	check       = "haproxy -c -q -f {{.Src}}"
	command     = "systemctl reload haproxy"
	on_fail     = "rollback"
	wait        = "200ms:2s"
}
