import { symlinkSync } from "node:fs";
import { expect, test } from "vitest";
import { type RoutesLayer, routesConfig } from "../../balancer/settings/settings.ts";
import { scratchDir } from "../../test/support/scratch.ts";
import { rejectOverwrittenSource } from "./mistakes.ts";

test.each<[RoutesLayer, string]>([
	[{ bind: ["10.0.0.1\nbind *:22"] }, "routes.bind"],
	[{ user: "nobody\nchroot /" }, "routes.user"],
	[{ "data-dir": "/data/a b" }, "routes.data_dir"],
	[{ "trusted-proxies": ["all"] }, "routes.trusted_proxies"],
	[{ "proxy-protocol": true }, "needs the load balancer's addresses"],
	[{ "proxy-protocol": true, "trusted-proxies": ["LAN"] }, "list only the load balancer's addresses"],
	[{ "proxy-protocol": true, "trusted-proxies": ["10.0.0.1"], kind: "nginx" }, "routes.proxy_protocol: needs HAProxy"],
	[{ "health-path": "/up\nbind *:22" }, "routes.health_path"],
	[{ "health-path": "/" }, "routes.health_path"],
	[{ "health-path": "/up", kind: "nginx" }, "routes.health_path: needs HAProxy"],
	[{ "tcp-ports": ["443"] }, "must all differ"],
	[{ "tcp-ports": ["7010-7000"] }, "not a port or a range"],
	[{ "tcp-ports": ["2000-3000"] }, "the limit"],
	[{ "http-port": 0 }, "not a port"],
	[{ kind: "caddy" }, "routes.kind"],
	[{ kind: "nginx", "names-only": true }, "need HAProxy"],
	[{ "acme-email": "a@example.com", "acme-directory": "http://ca.example.com" }, "acme_directory"],
	[{ "acme-email": "a b@example.com" }, "acme_email"],
])("the balancer does not start with %j", (layer, reason) => {
	expect(() => routesConfig({ config: "haproxy.cfg", "data-dir": "/data", ...layer })).toThrow(reason);
});

test("a template cannot be its own destination, even through a link", () => {
	const dir = scratchDir({ in: "" });
	symlinkSync("in", dir.path("link"));
	const check = (name: string) => () => {
		const templates = [{ source: dir.path("in"), destination: dir.path(name) }];
		rejectOverwrittenSource({ templates: [], groups: [{ templates }] } as never);
	};

	expect(check("out")).not.toThrow();
	for (const name of ["in", "link"]) expect(check(name)).toThrow("would overwrite the template");
});
