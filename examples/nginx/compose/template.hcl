consul {
	token_file = "/run/secrets/token"
}

template {
	source      = "/etc/disco/nginx/nginx.ctmpl"
	destination = "nginx.conf"
	# The exec block starts nginx with the first file. If nginx is still starting, a later command fails and is retried.
	command = "if [ -e rendered ]; then test -s nginx.pid && /opt/disco/examples/nginx/reload; else touch rendered; fi"
	on_fail = "rollback"
}

# The container ends with nginx, so that Docker restarts both.
exec {
	command       = ["/opt/disco/examples/nginx/reload", "start", "daemon off;"]
	mode          = "supervise"
	reload_signal = ""
	kill_signal   = "SIGQUIT"
	kill_timeout  = "8s"
}
