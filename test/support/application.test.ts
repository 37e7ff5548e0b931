import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { newDir } from "../routes/support.ts";
import { type ApplicationSettings, startApplication } from "./application.mjs";
import { background, eventually, whileRunning } from "./programs.ts";

// crowd/crowd.test.ts covers the streams, the deliveries and the broken versions.

const minuteMs = "60000";

async function start(settings: ApplicationSettings) {
	const application = await startApplication({ host: "127.0.0.1", ...settings });
	onTestFinished(application.kill);
	return { ...application, url: `http://127.0.0.1:${application.port}` };
}

function run(env: Readonly<Record<string, string>>) {
	const program = background(process.execPath, ["test/support/application.mjs"], {
		env: { HOST: "127.0.0.1", PORT: "0", ...env },
	});
	onTestFinished(() => program.stop("SIGKILL"));

	const prints = (pattern: RegExp) =>
		whileRunning([program], String(pattern), () => pattern.exec(program.output())?.[0]);
	return { ...program, prints, url: async () => `http://127.0.0.1:${await prints(/(?<=port )\d+/)}` };
}

function newFile(content: string): string {
	const dir = newDir();
	onTestFinished(dir.remove);
	writeFileSync(join(dir.path, "file"), content);
	return join(dir.path, "file");
}

it("names its service, instance and version, and redirects to its login page", async () => {
	const url = await run({ SERVICE: "shop", INSTANCE: "a", VERSION: "7", HAS_LOGIN: "true" }).url();
	const response = await fetch(url);
	expect(response.url).toBe(`${url}/login`);
	expect(await response.json()).toEqual({ service: "shop", instance: "a", version: "7" });
});

it("does not listen before its start is over", async () => {
	const slow = run({ START_MS: minuteMs });
	await run({}).url();
	await slow.stop();
	expect(slow.output()).toBe("");
});

it("continues to serve while it stops", async () => {
	const slow = run({ STOP_MS: minuteMs });
	const url = await slow.url();
	slow.child.kill("SIGTERM");

	const quick = run({});
	await quick.url();
	await quick.stop();
	expect(await quick.exited).toMatchObject({ code: 0 });
	expect((await fetch(url)).status).toBe(200);
});

it.each([true, false])("finishes an open request at the stop only on request (%s)", async (finishesRequests) => {
	const deliveries = newFile("");
	const { url, stop } = await start({ finishesRequests, deliveries });
	const body = new TransformStream<Uint8Array, Uint8Array>();
	const writer = body.writable.getWriter();
	const posted = Promise.allSettled([fetch(url, { method: "POST", body: body.readable, duplex: "half" })]);
	await writer.write(Buffer.from("order"));
	await eventually("the POST", () => readFileSync(deliveries, "utf8") !== "");

	await Promise.all([stop(), writer.close()]);
	expect(await posted).toMatchObject([{ status: finishesRequests ? "fulfilled" : "rejected" }]);
});

it("converts the data of another version once, before it listens", async () => {
	const lines: string[] = [];
	const settings = { version: "2", dataFile: newFile("1"), convertMs: 10, log: (line: string) => lines.push(line) };
	await start(settings);
	expect(readFileSync(settings.dataFile, "utf8")).toBe("2");

	await start(settings);
	expect(lines).toEqual(["converting the data of 1: 10 ms left"]);
});

it("cannot start after an interrupted conversion", async () => {
	const env = { VERSION: "2", DATA_FILE: newFile("1"), CONVERT_MS: minuteMs };
	const first = run(env);
	await first.prints(/converting/);
	await first.stop();
	expect(first.output()).not.toContain("listening");

	const second = run({ ...env, VERSION: "1" });
	expect(await second.exited).toMatchObject({ code: 3 });
	expect(second.output()).toContain("is half converted");
});

it("rejects an order whose body was damaged", async () => {
	const { url } = await start({});
	expect((await fetch(url, { method: "POST", headers: { "x-order": "12" }, body: "1" })).status).toBe(400);
});
