import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { applicationMount } from "../support/application.mjs";
import { eventually, outcome } from "../support/programs.ts";
import { openStream } from "./deploy-project.ts";
import { expectComposeAgrees, newProject, prints, timeoutMs, useDeployMachine, visit } from "./deploy-steps.ts";

// Runs disco deploy with the real docker-compose on one machine.

const { machine, messages } = useDeployMachine();
const status = async () => (await outcome(...machine.command("docker", "exec", "disco", "disco", "status"))).stdout;

it(
	"rolls back a crash and a version that returns 500, and finishes a killed deployment, without a failed request",
	async () => {
		const shop = newProject("shop");
		const write = (version: string) => shop.write({ web: shop.web(version, { environment: { PASSWORD: "hunter2" } }) });
		write("one");
		expect(await shop.deploy()).toContain("too little traffic");
		const [visitors, first] = [await visit(shop), await shop.containers()];

		write("crashes");
		const output = await shop.failToDeploy();
		expect(output).toMatch(/\| no table "orders" with the password \$\{PASSWORD\}[ -~]*\n.*Rolled back/s);
		expect(await shop.containers()).toEqual(first);

		write("fails");
		expect(await shop.failToDeploy("-timeout=6s")).toMatch(/start first.*GET \/ returns 500.*Rolled back/s);
		expect(await shop.containers()).toEqual(first);

		write("two");
		const endStream = await openStream("shop.test");
		const killed = shop.start();
		await prints(killed, /watched/);
		await visitors.get("two");
		await killed.stop("SIGKILL");
		expect(await endStream()).toBe(true);
		await eventually("the status reports it", async () => /deployment of shop .* is unfinished/.test(await status()));

		expect(await shop.deploy()).toMatch(/Continuing the unfinished.*drained and removed shop-web-1\n/s);
		expect(await visitors.failures()).toEqual({});
		expect(await status()).not.toContain("unfinished");
		await expectComposeAgrees(shop);
		await eventually("a message", () => messages.some((body) => body.includes("deployment of shop: Rolled back")));
		expect(
			messages.join() + (await machine.disco("kv", "get", "-recurse", "disco/routes/state/deploy/")),
		).not.toContain("hunter2");
	},
	timeoutMs,
);

it(
	"rolls back a stop first before any visitor fails, and goes back one release",
	async () => {
		const shop = newProject("back");
		const dockerfile = (version: string) =>
			writeFileSync(join(shop.directory, "Dockerfile"), `FROM node:24-trixie-slim\nENV VERSION=${version}\n`);
		const built = { image: "deploy-back", build: ".", environment: { VERSION: undefined } };
		const healthcheck = { test: ["CMD", "bash", "-c", ": </dev/tcp/127.0.0.1/5000"], interval: "4s" };
		shop.write(
			{ web: shop.web("", { ...built, healthcheck, volumes: [applicationMount, "uploads:/uploads"] }) },
			{ volumes: { uploads: {} } },
		);

		dockerfile("one");
		await shop.docker("compose", "up", "-d", "--build", "--wait");
		await shop.docker("exec", "back-web-1", "touch", "/uploads/picture");
		await eventually("the route", async () => (await machine.disco("catalog", "services")).includes("back-web"));
		const visitors = await visit(shop);

		dockerfile("fails");
		expect(await shop.failToDeploy("-build")).toMatch(
			/stop first.*GET \/ returns 500.*volumes are not restored.*Rolled back/s,
		);

		dockerfile("two");
		await shop.deploy("-build");
		await visitors.get("two");
		expect(await shop.deploy("-build")).toContain("Everything is up to date");

		expect(await shop.rollBack()).toContain("still names the newer images");
		await visitors.get("one");
		expect(await shop.docker("exec", "back-web-1", "ls", "/uploads")).toContain("picture");
		expect(await visitors.failures()).toEqual({});
	},
	timeoutMs,
);
