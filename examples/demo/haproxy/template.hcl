# disco-template -config template.hcl runs HAProxy and keeps its servers equal to the catalog.
template {
	source      = "/etc/disco/haproxy.ctmpl"
	destination = "/run/disco/haproxy.cfg"
}

haproxy {
	socket = "/run/disco/haproxy.sock"
	config = "/run/disco/haproxy.cfg"
	reload = "node /etc/disco/reload.mjs"
	# The template declares the backends of all other services, which get the settings of this one.
	backend "api_backend" { service = "api" }
}

# reload.mjs reloads HAProxy, so the reload signal must have no effect. Without one, disco-template would restart HAProxy.
exec {
	command       = "exec haproxy -W -db -S /run/disco/master.sock,mode,600 -f /run/disco/haproxy.cfg"
	reload_signal = "SIGCONT"
	kill_signal   = "SIGUSR1"
}
