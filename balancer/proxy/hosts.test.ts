import { expect, it } from "vitest";
import { hostRecords } from "./hosts.ts";
import type { RouteRecord } from "./route-record.ts";

it.each([
	[{ Protected: true }, ["/admin", ""]],
	[{ Available: false }, ["/admin", ""]],
	[{}, [""]],
])("with an HTTP route that has %j, HTTPS has the paths %j", (change, paths) => {
	const site = { Mode: "http", Host: "a.example.com", Scheme: "https", Path: "", Available: true };
	const routes = [site, { ...site, Scheme: "http", Path: "/admin", ...change }] as RouteRecord[];

	const [host] = hostRecords(routes, [], { certificates: new Map(), problems: new Map(), thumbprint: undefined });
	expect(host?.HTTPS.map(({ Path }) => Path)).toEqual(paths);
});
