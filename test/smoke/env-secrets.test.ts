import { resolve } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { startEmbeddedAgent } from "../support/embedded-agent.ts";
import { background, outcome, whileRunning } from "../support/programs.ts";

// Tests that disco-env redacts a secret wherever it reports an error. The error quotes the name of an unusable
// variable, which equals the secret.

const secret = "correct_horse_battery";
const report = 'variable "[redacted]" has a NUL byte';

/** Starts an agent whose address also serves one secret, as Vault would. */
async function startSources() {
	const { address, direct } = await startEmbeddedAgent({
		"GET /v1/sys/internal/ui/mounts/kv/app": { data: { path: "kv/", type: "kv", options: { version: "1" } } },
		"GET /v1/kv/app": { data: { PASSWORD: secret } },
	});
	await direct.kv.put("settings/COLOR", "blue");

	const args = [resolve("dist/disco-env.js"), "-secret=kv/app", "-prefix=settings", "sh", "-c", "echo up; sleep 600"];
	const env = { CONSUL_HTTP_ADDR: address, VAULT_ADDR: `http://${address}`, VAULT_TOKEN: "token" };
	return { direct, args, env, addUnusableKey: () => direct.kv.put(`settings/${secret}`, "\0") };
}

it("the error with which disco-env exits hides secrets", async () => {
	const { args, env, addUnusableKey } = await startSources();
	await addUnusableKey();

	const { stderr } = await outcome(process.execPath, args, { env });
	expect(stderr).toContain(`disco-env: ${report}`);
	expect(stderr).not.toContain(secret);
});

it("a rejected change hides secrets in the log and in the web UI", async () => {
	const { direct, args, env, addUnusableKey } = await startSources();
	const program = background(process.execPath, args, { env });
	onTestFinished(() => program.stop());
	await whileRunning([program], "the command has started", () => /^up$/m.test(program.output()));

	await addUnusableKey();
	const announced = async () => (await direct.consumers.tools())[0]?.Summary ?? "";
	await whileRunning([program], "the change is rejected", async () => (await announced()).includes("NUL"));

	expect(await announced()).toContain(report);
	expect(program.output()).toContain(report);
	expect(program.output()).not.toContain(secret);
});
