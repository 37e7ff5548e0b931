import { expect, it } from "vitest";
import { parseMetricsAddress, parseUiRoute } from "./exposure.ts";

const refusal = (fact: string) =>
	expect.objectContaining({ code: "OPTION_INVALID", message: expect.stringContaining(fact) });
const uiAllowing = (list: string | undefined) => parseUiRoute({ DISCO_UI: "disco.example.com", DISCO_UI_ALLOW: list });

it("opens nothing unless it is asked to", () => {
	for (const env of [{}, { DISCO_UI: " ", DISCO_METRICS: " ", DISCO_UI_ALLOW: "0.0.0.0/0" }])
		expect([parseUiRoute(env), parseMetricsAddress(env)]).toEqual([undefined, undefined]);
});

it.each([
	[undefined, "lan"],
	["", "lan"],
	[" , ", "lan"],
	["Tailscale", "Tailscale"],
	["192.0.2.1, 10.0.0.0/8 lan", "192.0.2.1,10.0.0.0/8,lan"],
])("with DISCO_UI_ALLOW=%j, the web UI admits %s, and its requests count as outside", (list, allowed) => {
	expect(uiAllowing(list)).toEqual({
		host: "disco.example.com",
		meta: { route: "disco.example.com", route_allow: allowed, route_request_header_x_disco_outside: "1" },
	});
});

it.each(["all", "10.0.0.0/33", "example.com"])("refuses %s in the allowlist, also without a web UI", (name) => {
	expect(() => uiAllowing(`lan,${name}`)).toThrow(refusal(name));
	expect(() => parseUiRoute({ DISCO_UI_ALLOW: name })).toThrow(refusal(name));
});

it("refuses an allowlist that does not fit into a service's metadata", () => {
	const start = "lan,".repeat(126);
	expect(uiAllowing(`${start}10.0.0.1`)?.meta.route_allow).toHaveLength(512);
	expect(() => uiAllowing(`${start}10.0.0.10`)).toThrow(refusal("512"));
});

it.each([
	["9480", "127.0.0.1", 9480],
	["localhost:9480", "127.0.0.1", 9480],
	[" 10.0.0.1:2 ", "10.0.0.1", 2],
	["[::1]:9480", "::1", 9480],
])("DISCO_METRICS=%j listens only on %s", (text, host, port) => {
	expect(parseMetricsAddress({ DISCO_METRICS: text })).toEqual({ host, port });
});

it.each(["true", "0", "1", "127.0.0.1", ":99999", "example.com:9480", "9localhost:480"])(
	"refuses DISCO_METRICS=%s",
	(text) => {
		expect(() => parseMetricsAddress({ DISCO_METRICS: text })).toThrow(refusal(text));
	},
);

it.each([80, 443, 8300, 8301, 8302, 8303, 8500, 8600])("the metrics cannot take port %i from disco-edge", (port) => {
	expect(() => parseMetricsAddress({ DISCO_METRICS: `${port}` })).toThrow(refusal(`port ${port}`));
});

it.each([
	["DISCO_HTTP_PORT", 80],
	["DISCO_HTTPS_PORT", 443],
])("%s reserves its port instead of %i", (name, port) => {
	expect(() => parseMetricsAddress({ [name]: "9000", DISCO_METRICS: "9000" })).toThrow(refusal("port 9000"));
	expect(parseMetricsAddress({ [name]: "9000", DISCO_METRICS: `${port}` })?.port).toBe(port);
});
