import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { Activity } from "../../lib/env/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { nodeClock, nodeRandom } from "../../lib/node/index.ts";
import { routeKeys } from "../../protocol/routes/keys.ts";
import { startEmbeddedAgent } from "../../test/support/embedded-agent.ts";
import { scratchDir } from "../../test/support/scratch.ts";
import type { RouteInstance } from "../routes/instance.ts";
import { routesConfig } from "../settings/settings.ts";
import { LinkFiles } from "./files.ts";
import { createIdentity } from "./identity.ts";
import { Link } from "./link.ts";

test("a machine that was linked across the internet gets no clear text after the certificates were replaced", async () => {
	const dir = mkdtempSync(join(tmpdir(), "disco-link-"));
	onTestFinished(() => rmSync(dir, { recursive: true }));
	const addresses = { far: "203.0.113.2", near: "10.0.0.2", unproven: "203.0.113.3" };
	const peers = Object.entries(addresses).map(([node, address]) => ({
		node,
		address,
		name: `${node}.link`,
		certificate: "",
		port: 8303,
	}));
	writeFileSync(
		join(dir, "link.json"),
		JSON.stringify({ identity: createIdentity(), peers, proven: ["far.link", "near.link"] }),
	);

	const files = new LinkFiles(dir, dir);
	await files.write(await files.read(silentLogger));
	rmSync(join(dir, "link.json"));

	// Without peers, the mTLS link uses neither the network nor HAProxy.
	const world = { log: silentLogger, runDir: dir, node: () => "own", onChange() {} };
	const link = new Link(routesConfig({ config: "file", "data-dir": dir }), world as never);
	await link.start();

	const wayTo = (Node: string) => {
		const instance: Partial<RouteInstance> = {
			Node,
			ID: `${Node}:web`,
			Meta: { disco_container: `${Node}:web` },
			Port: 5001,
		};
		return link.linkTo(instance as RouteInstance)?.way;
	};
	expect(Object.keys(addresses).map(wayTo)).toEqual(["down", "published", "published"]);
});

test("such a machine gets no clear text while the agent does not say that it was removed", async () => {
	const dir = scratchDir({ "link-tls-only.json": '["far"]', "routes.key": Buffer.alloc(32).toString("base64") });
	const { client } = await startEmbeddedAgent({ [`GET /v1/kv/${routeKeys.links}`]: 500 });
	const stop = new AbortController();
	// The link asks for the node's name at the end of each pass.
	const node = () => stop.abort();
	const system = { client, clock: nodeClock, random: nodeRandom, activity: new Activity(nodeClock), log: silentLogger };
	const world = { ...system, runDir: dir.path(), signal: stop.signal, node, onChange() {} };

	const link = new Link(routesConfig({ config: "file", "data-dir": dir.path() }), world as never);
	await link.start();
	await link.run();
	expect(dir.read("link-tls-only.json")).toBe('["far"]');
});
