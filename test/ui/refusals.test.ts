import type { Page } from "playwright-core";
import { afterAll, beforeAll, expect, it } from "vitest";
import { createClient } from "../../client/index.ts";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { openBrowser, type UiBrowser } from "./browser.ts";

// A page that refuses something, or has nothing to show, names the true cause.

const host = newHost();
const options = 'acl { enabled = true default_policy = "allow" tokens { initial_management = "root" } }';

let agent: DevAgent;
let ui: UiBrowser;
/** Acts as a second user. */
const client = createClient({ address: `${host}:8500`, token: "root" });

const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true });
const confirm = (page: Page, verb: string) =>
	page.getByRole("dialog").getByRole("button", { name: verb, exact: true }).click();

beforeAll(async () => {
	agent = await startDevAgent(discoWords, host, ["-node=n1", "-hcl", options]);
	ui = await openBrowser(host);
});

afterAll(async () => {
	await ui?.close();
	client.close();
	await agent?.stop();
});

/** Opens a page with a new token that has these rules. */
async function openWithRules(path: string, Name: string, Rules: string): Promise<Page> {
	await client.acl.createPolicy({ Name, Rules });
	const { SecretID } = await client.acl.createToken({ Policies: [{ Name }] });
	return ui.open(`${path}#token=${SecretID}`);
}

it("says that there is nothing to export", async () => {
	const page = await ui.open("dc1/kv/nothing/");
	await page.getByText("This folder is empty.").waitFor();
	await button(page, "More").click();
	await button(page, "Export").click();

	await page.getByText("There are no keys to export.").waitFor();
	await ui.leave("404");
});

it("names the subfolder that keeps a token from deleting a folder", async () => {
	for (const key of ["app/port", "app/vault/key", "app/free/key"]) await client.kv.put(key, "");
	const page = await openWithRules("dc1/kv/app/", "no-vault", 'key_prefix "app/vault/" { policy = "deny" }');
	await button(page, "More").click();
	await page.getByRole("button", { name: "Delete…", disabled: true }).click({ force: true });
	await page.getByText('may not delete all of app/, because of key_prefix "app/vault/"').waitFor();

	await page.goto(`${ui.root}ui/dc1/kv/app/free/`);
	await button(page, "More").click();
	await button(page, "Delete…").click();
	await confirm(page, "Delete");
	await page.getByText("1 key deleted.").waitFor();
	await ui.leave();
});

it.each([
	["kv/hidden/", 'key "hidden/key" { policy = "deny" }', "This folder is empty"],
	["services/hidden", 'node "n2" { policy = "deny" }', "This service has no instances"],
])("does not call %s empty if its entries are hidden", async (path, rules, claim) => {
	await client.kv.put("hidden/key", "");
	await client.catalog.register({ Node: "n2", Address: "10.0.0.2", Service: { Service: "hidden" } });
	const page = await openWithRules(`dc1/${path}`, path.replace("/", "-"), rules);

	await page.getByText("Some entries are hidden from this token.").first().waitFor();
	expect(await page.getByText(claim).count()).toBe(0);
	await ui.leave();
});

it("does not say that a hidden node does not exist", async () => {
	await client.catalog.register({ Node: "n3", Address: "10.0.0.3" });
	const page = await openWithRules("dc1/nodes/n3", "no-n3", 'node "n3" { policy = "deny" }');
	await page.getByText('This token needs node:read for "n3".').waitFor();
	expect(await page.getByText("does not exist").count()).toBe(0);
	await ui.leave("404");
});

it("does not claim that nothing was written when a move is repeated after a lost response", async () => {
	await client.kv.put("here", "1");
	const page = await ui.open("dc1/kv/here");
	await button(page, "More").click();
	await button(page, "Move to…").click();
	await page.getByLabel("New name").fill("there");
	await confirm(page, "Continue");

	await page.route(/preview=/, (route) => route.fetch().then(() => route.abort()), { times: 1 });
	await confirm(page, "Move");
	await page.getByText("it is unknown whether the action took effect").waitFor();
	await confirm(page, "Move");
	await page.getByText("probably by the attempt that got no response").waitFor();
	expect((await client.kv.raw("there")).value?.toString()).toBe("1");
	await ui.leave("Failed to load resource");
});

it("does not promise to show an event whose filter may exclude this agent", async () => {
	const page = await ui.open("dc1/events");
	await button(page, "Fire an event…").click();
	await page.getByLabel("Name", { exact: true }).fill("deploy");
	await page.getByLabel(/nodes/i).first().fill("elsewhere");
	await button(page, "Fire").click();

	await page.getByText("only if this agent matches its filters").waitFor();
	await ui.leave();
});

it("offers a new policy to a new token, and says how long a token can last", async () => {
	const page = await ui.open("dc1/acls/tokens/new#token=root");
	await page.getByLabel("Description").fill("for a day");
	await client.acl.createPolicy({ Name: "latecomer", Rules: "" });
	await page.getByLabel("latecomer").check();

	await page.getByLabel("Expires after").fill("7d");
	await button(page, "Create").click();
	await page.getByRole("alert").getByText("cannot be more than 24h").waitFor();

	await page.getByLabel("Expires after").fill("1d");
	await button(page, "Create").click();
	await page.getByRole("heading", { name: "for a day" }).waitFor();
	const created = (await client.acl.tokens()).value.find(({ Description }) => Description === "for a day");
	expect(created).toMatchObject({ Policies: [{ Name: "latecomer" }], ExpirationTime: expect.any(String) });
	await ui.leave("Failed to load resource");
});

it("offers no end of maintenance on a failed agent", async () => {
	await client.agent.registerService({ Name: "stuck" });
	await client.agent.serviceMaintenance("stuck", true);
	const page = await ui.open("dc1/services/stuck/instances/n1/stuck");
	const buttons = page.getByRole("button", { name: /^End maintenance/ });
	await expect.poll(() => buttons.count()).toBe(2);

	const { value } = await client.health.service("stuck");
	const json = value.map(({ Checks, ...entry }) => ({
		...entry,
		Checks: Checks.map((check) => ({ ...check, Status: "critical" })),
	}));
	await page.route("**/v1/health/service/stuck?*", (route) =>
		route.request().url().includes("stream") ? undefined : route.fulfill({ json }),
	);
	await page.reload();
	await button(page, "Deregister stuck@n1").waitFor();
	expect(await buttons.count()).toBe(0);
	await ui.leave();
});

it("keeps an instance's buttons in one row at 1,280 pixels", async () => {
	const ID = "production-machine-12:shop-checkout-frontend-1:8080";
	await client.agent.registerService({ Name: "wide", ID, Port: 8080 });
	const page = await ui.open(`dc1/services/wide/instances/n1/${encodeURIComponent(ID)}`);

	const findRow = async (name: RegExp) => (await page.getByRole("button", { name }).boundingBox())?.y;
	await expect.poll(async () => (await findRow(/^Deregister .*@n1/)) === (await findRow(/^Drain .*@n1/))).toBe(true);
	await ui.leave();
});
