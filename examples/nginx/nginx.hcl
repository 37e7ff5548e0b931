# disco-template -config nginx.hcl
# Only for instances with fixed addresses, because nginx starts from the old file after a reboot. This command also
# succeeds if nginx cannot open a new port. The units in systemd/ have neither fault (docs/recipes/run-permanently.md).
# If nginx refuses the new file, the old one stays. If the site does not answer after the reload, the old file returns.
template {
	source      = "nginx.ctmpl"
	destination = "/etc/nginx/nginx.conf"
	check       = "nginx -t -q -c {{.Src}}"
	command     = "nginx -s reload"
	verify      = "curl -s -o /dev/null http://127.0.0.1:8080/"
}
