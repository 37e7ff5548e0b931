import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { createClient } from "../../client/index.ts";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { openBrowser, type UiBrowser } from "./browser.ts";

const host = newHost();
const options = 'acl { enabled = true default_policy = "allow" tokens { initial_management = "root" } }';

let agent: DevAgent;
let ui: UiBrowser;
/** Acts as a second user. */
const client = createClient({ address: `${host}:8500`, token: "root" });

const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true });
const editor = (page: Page) => page.getByRole("textbox", { name: /^Value of/ });
const showChange = (page: Page, position: number) =>
	page
		.getByRole("button", { name: /^Show change/ })
		.nth(position)
		.click();

async function createToken(Name: string, Rules: string) {
	await client.acl.createPolicy({ Name, Rules });
	return client.acl.createToken({ Description: Name, Policies: [{ Name }] });
}

describe("messages in Chromium", () => {
	beforeAll(async () => {
		agent = await startDevAgent(discoWords, host, ["-hcl", options]);
		ui = await openBrowser(host);
	});
	afterAll(async () => {
		await ui?.close();
		client.close();
		await agent?.stop();
	});

	it("recognizes its own save after the response was lost", async () => {
		await client.kv.put("color", "blue");
		const page = await ui.open("dc1/kv/color");
		await button(page, "Edit").click();
		await editor(page).fill("green");
		await button(page, "Save…").click();

		await page.route("**/v1/kv/color*", async (route) => {
			if (route.request().method() === "PUT") await route.fetch();
			await route.abort();
		});
		await button(page, "Save").click();
		await page.getByText("it is unknown whether the action took effect").waitFor();

		await page.unrouteAll({ behavior: "ignoreErrors" });
		await button(page, "Save").click();
		await page.getByText("color was saved.").waitFor();
		expect((await client.kv.history("color")).value).toHaveLength(2);
		await ui.leave("ERR_FAILED");
	});

	it("shows that binary values differ at their end", async () => {
		for (const last of [1, 2]) await client.kv.put("logo", Buffer.from([...Buffer.alloc(5_000, 0xff), last]));
		const page = await ui.open("dc1/kv/logo");
		await showChange(page, 1);
		await button(page, "Restore this value…").click();
		await page
			.getByRole("dialog")
			.getByText(/^\+ … and 905 more bytes/)
			.waitFor();
		await ui.leave();
	});

	it("says that older values were dropped, and shows a change next to the editor", async () => {
		await client.kv.put("count", "0");
		const page = await ui.open("dc1/kv/count");
		await page.getByText("Created", { exact: true }).waitFor();
		await showChange(page, 0);

		for (let count = 1; count < 13; count++) await client.kv.put("count", String(count));
		await page.getByText("Older values were dropped").waitFor();
		await page.getByRole("region", { name: "Value" }).waitFor();

		await button(page, "Edit").click();
		await editor(page).waitFor();
		await showChange(page, 0);
		await page.getByRole("region", { name: /^Change at/ }).waitFor();
		expect(await editor(page).textContent()).toBe("12");

		await page.goto(`${ui.root}ui/dc1/kv/new`);
		await page.getByText("No changes are stored for this key.", { exact: true }).waitFor();
		await ui.leave("404");
	});

	it("lets a token fire the one event that it may, and trims the name", async () => {
		const rules = 'event_prefix "" { policy = "read" }\nevent "deploy" { policy = "write" }';
		const page = await ui.open(`dc1/events#token=${(await createToken("deployer", rules)).SecretID}`);
		await button(page, "Fire an event…").click();
		const fire = async (name: string, result: string) => {
			await page.getByLabel("Name", { exact: true }).fill(name);
			await button(page, "Fire").click();
			await page.getByText(result).waitFor();
		};

		await page.getByLabel("Payload", { exact: true }).fill("x".repeat(400));
		await fire(" ", "Type a name.");
		await fire("reboot", 'This token needs event:write for "reboot".');
		await fire("deploy ", "deploy was fired.");
		await ui.leave("403");
	});

	it("names a deleted policy, the user's own token, and curly quotes", async () => {
		const { ID: id } = await client.acl.createPolicy({ Name: "gone", Rules: "" });
		await client.acl.deletePolicy(id);
		const own = await createToken("admin", 'acl = "write"');

		const page = await ui.open(`dc1/acls/policies/${id}#token=${own.SecretID}`);
		await page.getByText("This policy does not exist.").waitFor();

		await page.goto(`${ui.root}ui/dc1/acls/tokens/${own.AccessorID}`);
		await page.getByRole("region", { name: "Definition" }).waitFor();
		await page.getByRole("button", { name: "Delete…", disabled: true }).click({ force: true });
		await page.getByText("You are logged in with this token.").waitFor();

		await client.acl.deleteToken(own.AccessorID);
		await page.getByRole("heading", { name: "Log in to disco" }).waitFor();
		await page.getByLabel("Token", { exact: true }).fill("“root”");
		await button(page, "Log in").click();
		await page.getByText(/a character that no token has/).waitFor();
		await ui.leave("403");
	});
});
