// Takes the screenshots of the web UI in docs/images/. Run it after a build: npm run generate -- pictures
import { chromium, type Page } from "playwright-core";
import { type Scene, startScene } from "./ui-scene.ts";
import { emptyRequestLog, sampleTraffic } from "./ui-traffic.ts";

const button = (page: Page, name: string) => page.getByRole("button", { name }).first();

type Picture = readonly [name: string, path: string, ready: (page: Page) => Promise<void>];

/** The README shows this picture, so it is taken before the outage. */
const healthyPicture: Picture = [
	"routes",
	"dc1/routes",
	async (page) => {
		await button(page, "Details of api.example.com").click();
		await page.getByRole("img", { name: "Requests in the last hour" }).first().waitFor();
	},
];

const outagePictures: readonly Picture[] = [
	[
		"service",
		"dc1/services/api",
		async (page) => {
			await page.getByText("Traefik").waitFor();
			await page.getByText("req/s").waitFor();
		},
	],
	["key", "dc1/kv/app/web.json", (page) => button(page, "Show value").click()],
	[
		"overview",
		"",
		async (page) => {
			await button(page, "Show values of service/payments/prod/DB_HOST").click();
			// The traffic chart needs a few samples.
			await page.waitForTimeout(20_000);
		},
	],
];

/**
 * Makes the seconds of the scene look like the last hour in a real network, by changing times and addresses in the
 * agent's responses.
 */
async function stretchTime(page: Page, { startMs }: Scene): Promise<void> {
	const minuteMs = 60_000;
	const endMs = Date.now();

	const stretched = (time: string) => {
		const ms = Date.parse(time);
		return ms > endMs
			? time
			: new Date(endMs - 3 * minuteMs - ((endMs - ms) / (endMs - startMs)) * 57 * minuteMs).toISOString();
	};

	await page.route(
		({ pathname, searchParams }) => pathname.startsWith("/v1/") && !searchParams.has("stream"),
		async (route) => {
			const response = await route.fetch();
			await route.fulfill({
				response,
				body: (await response.text())
					.replaceAll(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, stretched)
					.replaceAll("127.0.86.", "10.0.0.1"),
			});
		},
	);
}

async function serveSampleTraffic(page: Page): Promise<void> {
	await page.route(/\/v1\/disco\/traffic\?/, (route) => {
		const addresses = new URL(route.request().url()).searchParams.getAll("route");
		return route.fulfill({ json: sampleTraffic(addresses) });
	});
	await page.route(/\/v1\/disco\/requests\?/, (route) => route.fulfill({ json: emptyRequestLog }));
}

async function takePicture(page: Page, { host }: Scene, [name, path, ready]: Picture): Promise<void> {
	await page.setViewportSize({ width: 1360, height: 600 });
	await page.goto(`http://${host}:8500/ui/${path}`);
	await ready(page);
	await page.mouse.move(0, 0);

	// The side bar is as high as the window.
	await page.setViewportSize({ width: 1360, height: Number(await page.evaluate("document.body.scrollHeight")) });
	await page.screenshot({ path: `docs/images/ui-${name}.png` });
}

const scene = await startScene("127.0.86");
try {
	const browser = await chromium.launch({ executablePath: "/usr/bin/chromium-headless-shell", args: ["--no-sandbox"] });
	const page = await browser.newPage({ viewport: { width: 1360, height: 720 }, colorScheme: "light" });
	await serveSampleTraffic(page);
	await takePicture(page, scene, healthyPicture);
	await page.unrouteAll({ behavior: "ignoreErrors" });

	await scene.playOutage();
	await stretchTime(page, scene);
	for (const picture of outagePictures) await takePicture(page, scene, picture);
	await page.unrouteAll({ behavior: "ignoreErrors" });
	await browser.close();
} finally {
	await scene.stop();
}
