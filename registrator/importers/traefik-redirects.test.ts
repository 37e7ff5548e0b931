import { expect, it } from "vitest";
import { davRoute } from "./traefik-redirects.ts";

it.each(["allow", "auth", "forward_auth", "use"])("the route for DAV discovery keeps its host's %s", (key) => {
	expect(davRoute("a.example.com", { dav_target: "/dav", [key]: "x" })?.options).toEqual({
		redirect: "/dav",
		[key]: "x",
	});
});
