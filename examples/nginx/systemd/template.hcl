consul {
	token_file = "/etc/disco/nginx.token"
}

template {
	source      = "/etc/disco/nginx/nginx.ctmpl"
	destination = "/run/disco-nginx-template/nginx.conf"
	command     = "systemctl reload-or-restart disco-nginx"
	on_fail     = "rollback"
}
