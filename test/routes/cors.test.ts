import { hashSync } from "bcryptjs";
import { chromium } from "playwright-core";
import { describe, expect, onTestFinished, test } from "vitest";
import { haproxyPrograms } from "../support/balancer.ts";
import { programPath } from "../support/tools.ts";
import { useSite } from "./site.ts";
import { register } from "./support.ts";

describe("CORS", () => {
	const site = useSite(`-program=${haproxyPrograms().at(-1)}`);

	test("Chromium lets only pages of the listed origins read responses, even behind a login", async () => {
		const { agent, balancer, shop } = site;
		const origin = (name: string) => `http://${name}.example.com:${balancer.httpPort}`;
		await agent.client.kv.put("disco/routes/users/staff", `ada:${hashSync("secret", 4)}`);
		await register(agent.client, "api", shop, {
			route: "http://*.example.com",
			route_2: "http://api.example.com",
			route_2_cors: `${origin("shop")}/`,
			route_2_auth: "staff",
			route_3: "http://open.example.com",
			route_3_cors: "*",
		});
		await balancer.until("http://api.example.com/", 401);
		await balancer.oldWorkersEnded();

		const args = [`--host-resolver-rules=MAP * ${site.host}`, "--no-proxy-server"];
		const browser = await chromium.launch({ executablePath: programPath("chromium-headless-shell"), args });
		onTestFinished(() => browser.close());

		const page = await browser.newPage();
		const call = async (from: string, to: string, credentials: "include" | "omit", password = "secret") => {
			await page.goto(origin(from));
			const init = {
				method: "PUT",
				credentials,
				headers: { authorization: `Basic ${btoa(`ada:${password}`)}`, "x-own": "1" },
			};
			return page.evaluate(
				([url, init]) =>
					fetch(url, init).then(
						({ status }) => status,
						() => "blocked",
					),
				[origin(to), init] as const,
			);
		};

		expect(await call("shop", "api", "include")).toBe(200);
		expect(await call("shop", "api", "omit", "wrong")).toBe(401);
		expect(await call("other", "api", "omit")).toBe("blocked");
		expect(await call("other", "open", "omit")).toBe(200);
		expect(await call("other", "open", "include")).toBe("blocked");
	});
});
