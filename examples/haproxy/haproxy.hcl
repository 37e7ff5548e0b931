# HAPROXY_SOCKET_DIR=/run/haproxy disco-template -config haproxy.hcl
# Only for instances with fixed addresses, because HAProxy starts from the old file after a reboot. For containers, use
# the units in systemd/ (docs/recipes/run-permanently.md).
# If HAProxy refuses the new file, the old one stays.
template {
	source      = "haproxy.ctmpl"
	destination = "/etc/haproxy/haproxy.cfg"
	check       = "haproxy -c -q -f {{.Src}}"
	command     = "systemctl reload haproxy"
	on_fail     = "rollback"
	wait        = "200ms:2s"
}
