import { writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { readBlocks } from "../documents/pages.ts";
import { newHost } from "../support/addresses.ts";
import { eventually, outcome } from "../support/programs.ts";
import { inEachView, openBrowser, type UiBrowser } from "../ui/browser.ts";
import { faults, startReplica } from "./faulty-replica.ts";
import { useSite } from "./site.ts";
import { register, repeat } from "./support.ts";

describe("-access-log=haproxy", () => {
	const site = useSite("-access-log=haproxy");

	test("the manual's filter for fail2ban finds only the client that failed to log in", async () => {
		const { agent, balancer, shop, dir } = site;
		const from = newHost();
		await agent.client.kv.put("disco/routes/users/staff", `ada:$6$salt$${"a".repeat(86)}`);
		await register(agent.client, "shop", shop, { route: "http://shop.example.com", route_auth: "staff" });
		await balancer.until("http://shop.example.com/", 401, { from });
		await eventually("the line", () => balancer.output().includes(" 401 "));
		const [log, filter] = [join(dir, "access.log"), join(dir, "disco.conf")];
		writeFileSync(log, balancer.output());
		writeFileSync(filter, readBlocks("docs/recipes/ban-clients.md", "ini")[0] ?? "");
		expect((await outcome("fail2ban-regex", ["-o", "ip", log, filter])).stdout).toBe(`${from}\n`);
		await expect.poll(async () => (await agent.client.status.verdict()).Problems).toEqual([]);
	});
});

describe("-access-log=true", () => {
	const site = useSite("-access-log=true");

	test("a visitor's host cannot send control characters to a terminal", async () => {
		const { balancer, host } = site;
		await balancer.until("http://none.example.com/", 404);
		connect(balancer.httpPort, host).resume().write("GET / HTTP/1.0\r\nHost: odd\x1bc\x07\r\n\r\n");
		// Newer versions of HAProxy reject the request.
		const line = await eventually("the line", () => /^.*(?:odd|BADREQ).*\n/m.exec(balancer.output())?.[0]);
		expect(line).toMatch(/^[ -~]+\n$/);
	});
});

describe("-access-log=json", () => {
	const site = useSite("-access-log=json");
	const path = '/secret/<b>"\\';
	let ui: UiBrowser;
	beforeAll(async () => {
		await register(site.agent.client, "shop", site.shop, { route: "http://shop.example.com", route_except: "/secret" });
		await site.balancer.until("http://shop.example.com/fail", 500);
		await site.balancer.oldWorkersEnded();
		await site.balancer.ask(`http://shop.example.com${path}?card=4111`);
		ui = await openBrowser(site.host);
	});
	afterAll(() => ui?.close());

	test("a line is JSON without the query string", async () => {
		const line = await eventually("the line", () => /^.*secret.*\n/m.exec(site.balancer.output())?.[0]);
		expect(JSON.parse(line)).toMatchObject({ method: "GET", host: "shop.example.com", path, status: 404 });
	});

	inEachView(
		"the charts show which instance was ejected",
		() => ui,
		"dc1/routes",
		async (page, view) => {
			const { agent, balancer, host, shop } = site;
			const name = `${view.scheme}${view.width}`;
			const route = `http://${name}.example.com`;
			const bad = await startReplica(host, "bad");
			await register(agent.client, `${name}/${name}-bad`, bad, { route });
			await register(agent.client, `${name}/${name}-good`, shop, { route });
			await balancer.until(route, "shop");
			const visits = repeat(() => balancer.ask(route), 1);
			onTestFinished(() => visits.stop().then(() => bad.close()));

			await balancer.report(route, name, ({ Traffic }) => Traffic.MeanMs !== undefined);
			bad.behaviour = faults["returns 500"];
			await page.getByRole("button", { name: route }).click();

			await page
				.getByRole("list", { name: "Events" })
				.getByText(/-bad@\S+ was ejected because it failed /)
				.first()
				.waitFor();
			const errors = page.getByRole("img", { name: "Errors per second" });
			const peaks = async () => {
				const lines = await Promise.all(
					(await errors.locator("polyline").all()).map((line) => line.getAttribute("points")),
				);
				return lines.map((points) => /,(?!100\b)/.test(points ?? ""));
			};
			// The lines are for the route, the bad instance and the good instance.
			await expect.poll(peaks, { timeout: 30_000 }).toEqual([true, true, false]);
			expect(await errors.locator("path.critical").count()).toBeGreaterThan(0);

			await errors.hover();
			await page.getByText(/^Mean response time in ms at \d\d:/).waitFor();
			await page
				.locator("tr", { hasText: route })
				.getByLabel("Requests in the last hour")
				.waitFor({ state: "attached" });
		},
	);

	inEachView(
		"the web UI shows failed requests",
		() => ui,
		"dc1/routes",
		async (page) => {
			await page.getByRole("button", { name: "shop.example.com" }).click();
			await page
				.getByRole("listitem")
				.filter({ hasText: /404.*GET \/secret\/<b>.*ROUTE_EXCEPT/ })
				.waitFor();
		},
	);
});
