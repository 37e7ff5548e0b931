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

it("renders only the new backends of HAProxy's file, and all of them after a setting that they use has changed", async () => {
	const config = routesConfig({ config: "/data/haproxy.cfg", "data-dir": "/data" });
	const rendered: string[] = [];
	const backend = (name: string) => ({
		...routeRecord({ name, servers: [], serverLine: "" }),
		get HaproxyServers() {
			rendered.push(name);
			return `# servers of ${name}`;
		},
	});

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
	const render = async (backends: readonly unknown[], changes = {}) => {
		data = { backends, routes: [], certificates: [], balancer: { ...balancerRecord(config), ...changes } };
		const { result } = await template.execute(() => undefined, createPacer(nodeClock));
		expect("text" in result && result.text.match(/# servers of route_/g)).toHaveLength(backends.length);
		return rendered.splice(0);
	};

	const [first, second] = [backend("route_1"), backend("route_2")];
	expect(await render([first])).toEqual(["route_1"]);
	expect(await render([first, second])).toEqual(["route_2"]);
	expect(await render([first, second], { TrustedProxies: ["10.0.0.0/8"] })).toEqual(["route_1", "route_2"]);
});
