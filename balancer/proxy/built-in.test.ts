import { expect, it } from "vitest";
import { silentLogger } from "../../lib/log/index.ts";
import { nodeClock } from "../../lib/node/index.ts";
import { loadConfigText, type TemplateConfig } from "../../template/config/index.ts";
import { createPacer } from "../../template/runner/index.ts";
import { loadTemplate } from "../../template/units/load-template.ts";
import { routesConfig } from "../settings/settings.ts";
import { builtInTemplate } from "./built-in.ts";
import { routeRecord } from "./route-record.ts";
import { balancerRecord } from "./template-data.ts";
import { templateFunctions } from "./template-functions.ts";

/** Returns a function that renders HAProxy's file with these backends, and these changes to the balancer's record. */
async function loadBuiltIn() {
	const config = routesConfig({ config: "/data/haproxy.cfg", "data-dir": "/data" });
	let data: unknown;
	const [settings] = loadConfigText('template { contents = "x" destination = "x" }', "test").templates;
	const template = await loadTemplate(
		{ ...(settings as TemplateConfig), contents: builtInTemplate(config) },
		{
			environment: {},
			nowMs: () => 0,
			log: silentLogger,
			compat: false,
			routes: () => templateFunctions(() => data),
		},
	);

	return async (backends: readonly unknown[], changes: object) => {
		data = { backends, routes: [], certificates: [], balancer: { ...balancerRecord(config), ...changes } };
		const { result } = await template.execute(() => undefined, createPacer(nodeClock));
		if (!("text" in result)) throw new Error(`the template has no result: ${JSON.stringify(result)}`);
		return result.text;
	};
}

it("renders only the new backends of HAProxy's file, and all of them after a setting that they use has changed", async () => {
	const rendered: string[] = [];
	const backend = (name: string) => ({
		...routeRecord({ name, servers: [], serverLine: "" }),
		get HaproxyServers() {
			rendered.push(name);
			return `# servers of ${name}`;
		},
	});

	const renderText = await loadBuiltIn();
	const render = async (backends: readonly unknown[], changes = {}) => {
		expect((await renderText(backends, changes)).match(/# servers of route_/g)).toHaveLength(backends.length);
		return rendered.splice(0);
	};

	const [first, second] = [backend("route_1"), backend("route_2")];
	expect(await render([first])).toEqual(["route_1"]);
	expect(await render([first, second])).toEqual(["route_2"]);
	expect(await render([first, second], { TrustedProxies: ["10.0.0.0/8"] })).toEqual(["route_1", "route_2"]);
});

it.each([
	{ HasLeases: true, LinkPeers: ["m1", "m2"], usesRealAddresses: false, hasFourSeconds: true },
	{ HasLeases: true, LinkPeers: ["m1", "m2"], usesRealAddresses: true, hasFourSeconds: false },
	{ HasLeases: true, LinkPeers: ["m1"], usesRealAddresses: false, hasFourSeconds: false },
	{ HasLeases: false, LinkPeers: ["m1", "m2"], usesRealAddresses: false, hasFourSeconds: false },
])("gives plain HTTP four seconds to connect only through leases and the link: %j", async (row) => {
	const { usesRealAddresses, hasFourSeconds, ...changes } = row;
	const backend = routeRecord({ name: "route_1", servers: [], serverLine: "", usesRealAddresses });
	const text = await (await loadBuiltIn())([backend], changes);

	expect(text.includes("timeout connect 4s")).toBe(hasFourSeconds);
});
