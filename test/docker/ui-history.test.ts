import { expect, it } from "vitest";
import { newHost } from "../support/addresses.ts";
import { background, succeed } from "../support/programs.ts";
import { openBrowser, savePicture } from "../ui/browser.ts";
import { removeContainers, run, start, waitForServiceCount } from "./registrator-world.ts";

it("the web UI keeps a container's past and its outage after it has restarted", async ({ onTestFinished }) => {
	const address = newHost();
	const agent = await start({ name: "disco", address });
	const registrator = background(process.execPath, [
		"dist/disco-registrator.js",
		"-internal",
		`consul://${address}:8500`,
	]);
	const ui = await openBrowser(address);
	onTestFinished(async () => {
		await Promise.all([ui.close(), agent.stop("SIGKILL"), registrator.stop("SIGKILL"), removeContainers()]);
	});

	// `docker kill` also ends a running HEALTHCHECK, so a single failure must not count.
	const healthCheck = ["--health-cmd", "test ! -e /broken", "--health-interval", "500ms", "--health-retries", "3"];
	await run("rt-one", "--expose", "80", ...healthCheck);
	const page = await ui.open("dc1/services/rt-api");
	const row = (name: RegExp) => page.getByRole("row", { name });
	await row(/rt-one.*Healthy for/).waitFor();

	await succeed("docker", ["exec", "rt-one", "touch", "/broken"]);
	await row(/Down rt-one/).waitFor();
	await succeed("docker", ["exec", "rt-one", "rm", "/broken"]);
	await row(/rt-one.*Healthy for.*after a failure/).waitFor();

	await succeed("docker", ["kill", "rt-one"]);
	await waitForServiceCount(address, 0);
	await succeed("docker", ["start", "rt-one"]);
	await row(
		/rt-one.*Healthy from.*Down from.*unhealthy.*Healthy from.*Not registered from.*Healthy for.*after a gap/,
	).waitFor();
	await savePicture(page, "restarted container");

	await ui.open("dc1/changes?service=rt-api");
	await row(/Deregistered/).waitFor();
	expect(await row(/rt-one.*Registered at/).count()).toBe(2);
	expect(await row(/Healthy → down/).count()).toBe(1);
	await ui.leave();
});
