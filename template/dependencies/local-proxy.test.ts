import { expect, test } from "vitest";
import { isMountedElsewhere, listConfigPaths } from "./local-proxy.ts";

test.each([
	[
		"haproxy",
		"haproxy\0-Ws\0-f\0/etc/haproxy/haproxy.cfg\0-f\0/etc/more\0",
		"/",
		["/etc/haproxy/haproxy.cfg", "/etc/more"],
	],
	["haproxy", "haproxy\0-D\0-f\0haproxy.cfg\0", "/srv/a b", ["/srv/a b/haproxy.cfg"]],
	["haproxy", "haproxy\0-f\0haproxy.cfg\0-p\0/srv/haproxy.pid\0", undefined, ["/srv/haproxy.cfg"]],
	["haproxy", "haproxy\0-c\0-f\0/srv/haproxy.cfg\0", "/", []],
	["nginx", "nginx: master process nginx -p /srv/ -c nginx.conf.main -g pid a;", undefined, ["/srv/nginx.conf.main"]],
	["nginx", "nginx: master process nginx -c /srv/conf/nginx.conf", "/", ["/srv/conf/nginx.conf"]],
	["nginx", "nginx: master process nginx -c nginx.conf", undefined, []],
	[
		"nginx",
		"nginx: master process /usr/sbin/nginx -g daemon on;",
		"/",
		expect.arrayContaining(["/etc/nginx/nginx.conf"]),
	],
	["nginx", "nginx: worker process", "/", []],
	["nginx", "nginx\0-t\0-c\0/srv/nginx.conf\0", "/", []],
] as const)("finds the configuration of %s in %j", (kind, commandLine, directory, paths) => {
	expect(listConfigPaths(kind, commandLine, directory)).toEqual(paths);
});

test.each([
	["/etc/haproxy/haproxy.cfg", true],
	["/etc/haproxy", true],
	["/etc/hap", false],
	["/etc/hosts", false],
	["/", false],
])("a proxy in another network that has mounted %s reads the file: %s", (path, isMounted) => {
	const own = [{ source: "8:1 /", mountPoint: "/" }];
	const others = [{ source: `8:1 ${path}`, mountPoint: "/usr/local/etc/haproxy" }];
	expect(isMountedElsewhere("/etc/haproxy/haproxy.cfg", own, others)).toBe(isMounted);
});
