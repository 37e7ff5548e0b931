import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { background, eventually } from "../support/programs.ts";
import { expectAccessibleIfLong, inEachView, openBrowser, type UiBrowser } from "./browser.ts";

const host = newHost();

let agent: DevAgent;
let ui: UiBrowser;
let dir = "";
const templates: { stop(): Promise<unknown> }[] = [];
const script = new AbortController();

/** Starts a disco-template that reads the key and the service. */
function startTemplate(name: string): void {
	const source = join(dir, `${name}.ctmpl`);
	writeFileSync(source, '{{ key "app/web.json" }}{{ range service "web" }}{{ .Address }}{{ end }}');
	const line = ["dist/disco-template.js", "-consul-addr", agent.address, "-template", `${source}:${dir}/${name}.cfg`];
	templates.push(background(process.execPath, line));
}

describe("programs that depend on something, in Chromium", () => {
	beforeAll(async () => {
		agent = await startDevAgent(discoWords, host);
		dir = mkdtempSync(join(tmpdir(), "disco-consumers-"));
		await agent.client.catalog.register({
			Node: "node-1",
			Address: "10.0.0.7",
			Service: { ID: "web-1", Service: "web", Port: 8080 },
		});
		await agent.client.kv.put("app/web.json", '{"port":80}');
		startTemplate("haproxy");
		startTemplate("nginx");

		// A script with a long poll, and a DNS client.
		const url = `http://${agent.address}/v1/health/service/web?index=1000000&wait=10m`;
		fetch(url, { headers: { "User-Agent": "deploy-script/1" }, signal: script.signal }).catch(() => undefined);

		const dig = ["+short", `@${host}`, "-p", "8600", "web.service.consul"];
		expect((await promisify(execFile)("dig", dig)).stdout).toBe("10.0.0.7\n");

		await eventually("both templates are announced", async () => {
			const found = await agent.client.consumers.of({ key: "app/web.json" });
			return found.filter(({ Files: [file] }) => file?.State === "rendered").length === 2;
		});

		ui = await openBrowser(host);
	});
	afterAll(async () => {
		script.abort();
		await Promise.all(templates.map((template) => template.stop()));
		await ui?.close();
		await agent?.stop();
		rmSync(dir, { recursive: true, force: true });
	});

	inEachView(
		"task 12: shows who depends on a service",
		() => ui,
		"dc1/services/web",
		async (page) => {
			const users = page.getByRole("list", { name: "Used by" }).getByRole("listitem");
			const node = (await agent.client.agent.self()).Config.NodeName;
			await users
				.filter({ hasText: /haproxy.cfg.*nginx.cfg/ })
				.filter({ hasText: "disco-template on" })
				.waitFor();
			await users.filter({ hasText: `deploy-script/1 on ${node}` }).waitFor();
			await users.filter({ hasText: `DNS client on ${node}` }).waitFor();
			// Both templates share a row, and the page itself is not a user.
			expect(await users.count()).toBe(3);
		},
	);

	inEachView(
		"shows the state of the tools",
		() => ui,
		"dc1/tools",
		async (page) => {
			await page.getByRole("listitem").filter({ hasText: "Up to date" }).filter({ hasText: "nginx.cfg" }).waitFor();
		},
	);

	it.each([
		["nobody uses a service", "dc1/services/unused", "consumers", { json: [] }, "No program is known to use it."],
		["no tool runs", "dc1/tools", "tools", { json: [] }, "No tools are running."],
		[
			"its users are secret",
			"dc1/services/web",
			"consumers",
			{ status: 403, body: "Permission denied" },
			"Permission denied",
		],
		["the tools are secret", "dc1/tools", "tools", { status: 403, body: "Permission denied" }, "Permission denied"],
	])("says that %s", async (_, path, endpoint, response, text) => {
		await ui.page.route(new RegExp(`/v1/disco/${endpoint}`), (route) => route.fulfill(response));
		const page = await ui.open(path);
		await page.getByText(text).first().waitFor();
		await expectAccessibleIfLong(page);
		await ui.leave("403");
	});

	inEachView(
		"explains a route's problem, with its balancers and instances",
		() => ui,
		"dc1/routes",
		async (page) => {
			const Traffic = { Requests: 90, Errors: 0, RequestsPerSecond: 30, ErrorsPerSecond: 0 };
			const Instances = [
				{ ID: "web-1", Node: "node-1", Address: "10.0.0.7:8080", State: "ready", Problem: "", Traffic, Way: "linked" },
			] as const;
			const shop = {
				Address: "shop.example.com",
				Service: "web",
				State: "ok",
				Ready: 1,
				Total: 1,
				Problems: [],
				Warnings: ["the label traefik.x has no effect"],
				Options: ["sticky"],
				Traffic,
				Instances,
			} as const;
			const problem = "resolves to 203.0.113.9, where no balancer responds";
			const blog = {
				...shop,
				Address: "blog.example.com",
				State: "down",
				Problems: [problem],
				Certificate: { Source: "", NotAfter: "" },
			} as const;
			const tool = {
				Name: "disco-template",
				ID: "1",
				Host: "edge-1",
				Version: "",
				StartedAt: "",
				Ready: true,
				Summary: "",
				Files: [],
			};

			await agent.client.consumers.announce({ ...tool, Routes: [shop, blog] });
			await eventually("a report", async () => (await agent.client.consumers.tools()).some(({ Routes }) => Routes));
			await page.getByRole("row").filter({ hasText: "blog.example.com" }).filter({ hasText: problem }).waitFor();
			await page.getByRole("row", { name: /Healthy shop.example.com.*Warning: the label traefik.x/ }).waitFor();
			await page.getByRole("button", { name: "shop.example.com" }).click();
			await page
				.getByRole("listitem")
				.filter({ hasText: /web-1@node-1 30 0%/ })
				.waitFor();
			await page.getByRole("term").filter({ hasText: "To node-1" }).waitFor();
			await page.getByRole("definition").filter({ hasText: "across the link from edge-1" }).waitFor();

			expect(await page.getByRole("link", { name: "shop.example.com" }).getAttribute("href")).toBe(
				"https://shop.example.com",
			);

			await page.getByRole("link", { name: "web-1" }).click();
			await page.getByRole("definition").getByRole("link", { name: "shop.example.com" }).waitFor();
			await page.goBack();
			await page.getByRole("button", { name: "shop.example.com" }).click();
		},
	);

	it("shows a balancer's problem on the Overview and above the routes, and does not say that no route exists", async () => {
		const Problems = [
			{ Code: "port-in-use", Text: "port 80 is in use <b>", Advice: "stop the other program" },
		] as const;
		const tool = { Name: "disco-template", ID: "1", Host: "edge-1", Version: "", StartedAt: "", Summary: "" };
		await agent.client.consumers.announce({ ...tool, Ready: false, Files: [], Routes: [], Problems });

		const page = await ui.open("");
		await page.getByRole("heading", { level: 1, name: "A balancer is not working" }).waitFor();
		await page
			.getByRole("row", { name: /edge-1.*Port in use.*port 80 is in use <b>/ })
			.getByRole("button")
			.click();
		await page.getByText("stop the other program").waitFor();
		await page.getByRole("navigation").getByRole("link", { name: "Routes" }).click();
		await page.getByText("The balancer on edge-1: port 80 is in use <b>. What to do: stop").waitFor();

		expect(await page.getByText("No routes exist").count()).toBe(0);
		await ui.leave();
	});

	it("names disco lock while it holds a lock", async () => {
		const command = ["-shell=false", "locks/job", "sleep", "60"];
		templates.push(background(process.execPath, ["dist/disco.js", "lock", `-http-addr=${agent.address}`, ...command]));
		await eventually("its name", async () =>
			(await agent.client.consumers.of({ prefix: "locks/" })).some(({ Client }) => Client === "disco lock"),
		);
	});

	it("names the templates that read a key", async () => {
		const readers = await agent.client.consumers.of({ key: "app/web.json" });
		const files = readers.flatMap(({ Files: found }) => found.map(({ Destination: destination }) => destination));
		expect(files.sort()).toEqual([`${dir}/haproxy.cfg`, `${dir}/nginx.cfg`]);
	});
});
