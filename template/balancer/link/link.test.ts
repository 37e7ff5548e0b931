import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { silentLogger } from "../../../lib/log/index.ts";
import { routesConfig } from "../../config/index.ts";
import type { RouteInstance } from "../routes/instance.ts";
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
