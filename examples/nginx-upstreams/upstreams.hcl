consul {
	token_file = "/etc/disco/template.token"
}

template {
	source      = "/etc/disco/upstreams/upstreams.ctmpl"
	destination = "/etc/nginx/conf.d/disco-upstreams.conf"
	command     = "/etc/disco/upstreams/reload"
	# A file that nginx refuses must not stay, because no site would survive nginx's next start.
	on_fail = "rollback"
}
