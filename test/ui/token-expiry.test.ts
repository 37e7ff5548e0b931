import { expect, it, onTestFinished } from "vitest";
import { newHost } from "../support/addresses.ts";
import { discoWords, startDevAgent } from "../support/dev-agents.ts";
import { openBrowser } from "./browser.ts";

const host = newHost();
const options = 'acl { enabled = true default_policy = "deny" tokens { initial_management = "root" agent = "root" } }';

// This test is in the release suite, because a token is valid for at least a minute.
it("shows the login page, and keeps nothing, once the token has expired", { timeout: 180_000 }, async () => {
	const agent = await startDevAgent(discoWords, host, ["-hcl", options]);
	onTestFinished(() => agent.stop());
	const ui = await openBrowser(host);
	onTestFinished(() => ui.close());

	const { kv, acl } = agent.client;
	const root = { token: "root" };
	await kv.put("app/password", "the-secret", root);
	await acl.createPolicy({ Name: "read", Rules: 'key_prefix "app/" { policy = "read" }' }, root);
	const { SecretID: secret } = await acl.createToken({ Policies: [{ Name: "read" }], ExpirationTTL: "61s" }, root);

	const page = await ui.open(`dc1/kv/app/password#token=${secret}`);
	await page.getByRole("button", { name: /^Show value/ }).click();
	await page.getByText("the-secret").waitFor();

	await page.getByRole("heading", { name: "Log in to disco" }).waitFor({ timeout: 120_000 });
	expect(await page.content()).not.toContain("the-secret");
	expect(await page.evaluate("[sessionStorage, localStorage].flatMap(Object.values)")).not.toContain(secret);
	await ui.leave("403");
});
