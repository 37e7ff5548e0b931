consul {
	token_file = "/etc/disco/template.token"
	# After a reboot, the containers stay marked as down until the agent responds.
	retry { max_backoff = "2s" }
}

template {
	source      = "/etc/disco/upstreams/upstreams.ctmpl"
	destination = "/etc/nginx/conf.d/disco-upstreams.conf"
	command     = "/etc/disco/upstreams/reload"
	# A file that nginx refuses must not stay, because no site would survive nginx's next start.
	on_fail = "rollback"
}
