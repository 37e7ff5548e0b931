import { expect, it } from "vitest";
import { Activity } from "../lib/env/index.ts";
import { silentLogger } from "../lib/log/index.ts";
import { nodeClock } from "../lib/node/index.ts";
import { scratchDir } from "../test/support/scratch.ts";
import { LocalCopies } from "./certificates/copies.ts";
import { LinkFiles } from "./link/files.ts";
import { createConfigChecker } from "./proxy/file-check.ts";
import { RouteFiles } from "./proxy/files.ts";
import { maintainLocalRoutesFile } from "./report/local-view.ts";
import { routesConfig } from "./settings/settings.ts";
import { saveRoutes } from "./sources/saved.ts";

it("only the owner can read files with private keys or password hashes", async () => {
	const dir = scratchDir({ "run/older": "" });

	const files = new RouteFiles({ dataDir: dir.path(), user: undefined, file: dir.path("cfg") });
	files.prepare();
	await files.writeCertificates(new Map([["a.example.com", { source: "file", pem: "key", notAfterMs: 0 }]]));

	const link = new LinkFiles(dir.path(), dir.path("run"));
	await link.write(await link.read(silentLogger));

	const copies = new LocalCopies(dir.path("copies"), silentLogger);
	await copies.load();
	await copies.set("account", {});

	const records = { users: new Map(), sets: new Map(), reserved: new Map(), owners: new Map() };
	await saveRoutes(files.paths.saved, { instances: [], records, numbers: new Map(), backendCount: 0 });

	const names = [...dir.list(), "run/link.pem", "run/certificates/a.example.com.pem", "copies/account.json"];
	expect(names.filter((name) => !dir.isPrivate(name))).toEqual([]);
});

it("only the owner can read a configuration that is being checked", async () => {
	const dir = scratchDir();
	const config = { ...routesConfig({ "data-dir": dir.path(), config: dir.path("cfg") }), program: "false" };
	const environment = { PATH: process.env["PATH"] ?? "" };
	const check = createConfigChecker({ config, path: dir.path("check"), environment, log: silentLogger });

	expect(await check("text")).toContain("rejects it");
	expect(dir.isPrivate("check")).toBe(true);
});

it("only the owner can read the local routes, which bypass access control", async () => {
	const dir = scratchDir();
	const stop = new AbortController();
	const readOnce = () => {
		stop.abort();
		return {} as never;
	};

	await maintainLocalRoutesFile(dir.path(), readOnce, {
		activity: new Activity(nodeClock),
		log: silentLogger,
		signal: stop.signal,
	});
	expect(dir.list().map(dir.isPrivate)).toEqual([true]);
});
