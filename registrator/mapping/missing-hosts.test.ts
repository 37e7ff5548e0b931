import { expect, it } from "vitest";
import { parseContainer } from "../docker/container.ts";
import { MissingHosts } from "./missing-hosts.ts";

it("warns once when a mentioned name becomes known, without the variable's value", async () => {
	const Env = [
		"DB=postgres://me:hush@DB.internal:5432/",
		"API=http://api.internal",
		"SERVICE_80_ROUTE=web.internal",
		"OTHER=my.web.internal",
	];
	const HostConfig = { ExtraHosts: ["api.internal:host-gateway"] };
	const container = parseContainer({ Id: "1", Name: "/web", Config: { Env }, HostConfig });
	const missing = new MissingHosts();
	const inspect = missing.wrapServiceSource(async () => ({ services: [], warnings: [] }));
	const known = async () => new Set(["db.internal", "api.internal", "web.internal"]);

	await inspect(container, undefined);
	expect(await missing.newWarnings(["1"], async () => new Set())).toEqual([]);
	expect(await missing.newWarnings([], known)).toEqual([]);
	expect(await missing.newWarnings(["1"], known)).toEqual([
		'container web: DB mentions db.internal, which is not in its extra_hosts; add extra_hosts: ["db.internal:host-gateway"]',
	]);

	await inspect(container, undefined);
	expect(await missing.newWarnings(["1"], known)).toEqual([]);
});
