import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { silentLogger } from "../../lib/log/index.ts";
import { loadAgentConfig } from "../config/index.ts";
import { StateStore } from "../state/index.ts";
import { aclSettings, waitForAclIndex } from "./acl-settings.ts";

const dir = mkdtempSync(join(tmpdir(), "disco-acl-"));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

const aclOf = () => {
	throw new Error("no other datacenter");
};

function settings(isEnabled: boolean) {
	const host = { hostName: "machine", env: {}, addresses: ["127.0.0.1"] };
	const config = loadAgentConfig([`-data-dir=${dir}`], host);
	if (config === undefined) throw new Error("help was asked for");
	return aclSettings(
		{ ...config, acl: { ...config.acl, enabled: isEnabled } },
		{ logger: silentLogger, getAclEndpoints: aclOf, replicationToken: () => "" },
	);
}

describe("the settings of a server's access control", () => {
	it("are absent while it is off", () => {
		expect(settings(false)).toBeUndefined();
	});

	it("read the file that allows another bootstrap", async () => {
		const file = settings(true)?.resetFile;
		expect(await file?.read()).toBe(0);
		const path = join(dir, "acl-bootstrap-reset");
		for (const [text, index] of [
			["13", 13],
			[" 14\n", 14],
			["no number", 0],
		] as const) {
			writeFileSync(path, text);
			expect(await file?.read()).toBe(index);
		}
		await file?.remove();
		expect(await file?.read()).toBe(0);
	});
});

it("the agent can wait until the built-in tokens exist", async () => {
	const store = new StateStore({ wakeSlices: (slice) => void setImmediate(slice), hashSecret: String });
	const begun = waitForAclIndex(store, 1);
	const policy = { id: "1", name: "p", description: "", rules: "", datacenters: [] };
	store.aclChange(1, [{ kind: "policy-set", policy }]);
	await expect(begun).resolves.toBeUndefined();
});
