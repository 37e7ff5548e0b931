import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { readBlocks } from "../documents/pages.ts";
import { newDir } from "../routes/support.ts";
import { eventually, outcome, succeed } from "../support/programs.ts";
import { programPath } from "../support/tools.ts";
import { ThreeMachines } from "./edge-cluster.ts";

/** The guide's images are replaced by this machine's PostgreSQL and psql. */
function overrides(dir: string) {
	const bin = `/usr/lib/postgresql/${readdirSync("/usr/lib/postgresql").sort().at(-1)}/bin`;
	const volumes = ["/usr", "/lib", "/lib64", dir].map((path) => `${path}:${path}:ro`);
	const common = { image: "busybox:static", volumes, stop_signal: "SIGKILL" };
	const visit =
		"create table if not exists visits (); insert into visits default values; select 'visit ' || count(*) from visits";
	mkdirSync(join(dir, "cgi-bin"));
	const page = `#!/bin/sh\necho Content-Type: text/plain; echo; hostname; ${bin}/psql -Atqc "${visit}" "$DATABASE_URL" 2>&1\n`;
	writeFileSync(join(dir, "cgi-bin/index.cgi"), page, { mode: 0o755 });
	const database = `echo $$POSTGRES_PASSWORD >/tmp/password; ${bin}/initdb -N -U postgres --pwfile /tmp/password /tmp/data
		echo host all all all scram-sha-256 >/tmp/data/pg_hba.conf; exec ${bin}/postgres -F -D /tmp/data -h 0.0.0.0 -k /tmp`;
	const web = { ...common, command: ["/bin/httpd", "-f", "-p", "5000", "-h", dir] };
	const db = { ...common, user: "node", command: ["/bin/sh", "-ec", database], healthcheck: { disable: true } };
	return { bin, volumes, services: { web, db } };
}

it("three rented machines run the guide's Compose file, whose database only its own project reaches", async (test) => {
	const [cluster, dir] = [new ThreeMachines("203.0.113"), newDir()];
	test.onTestFinished(async ({ task }) => {
		if (task.result?.state === "fail") console.error(await cluster.describe());
		await cluster.stop().finally(dir.remove);
	}, 180_000);
	const { bin, volumes, services } = overrides(dir.path);
	const [file = ""] = readBlocks("docs/start/domains.md", "yaml");
	expect(file.replace("pg_isready -h 127.0.0.1", "")).not.toMatch(/ports:|\d+\.\d+\.\d+\.\d+/);
	writeFileSync(join(dir.path, "compose.yaml"), file);
	writeFileSync(join(dir.path, "compose.override.yaml"), JSON.stringify({ services }));
	writeFileSync(join(dir.path, ".env"), "DOMAINS=shop.test\nDB_PASSWORD=secret\nUPLOAD_PASSWORD=secret\n");
	writeFileSync(join(dir.path, "shop.env"), "");
	await cluster.start("busybox:static");
	await cluster.formCluster();
	const compose = (at: number, ...words: readonly string[]) =>
		succeed(...cluster.at(at).command(programPath("docker-compose"), "--project-directory", dir.path, ...words));
	await Promise.all([compose(0, "up", "-d", "db"), compose(1, "up", "-d", "--no-deps", "web")]);
	for (const machine of cluster.all) await machine.answers("shop.test", "visit ");
	const visit = async (at: number) => Number(/visit (\d+)/.exec(await cluster.at(at).get("shop.test"))?.[1]);
	expect((await visit(0)) - (await visit(2))).toBe(-1);

	const third = cluster.at(2);
	const explained = () => third.disco("routes", "tcp://db.internal:5432");
	await eventually("the way", async () => (await explained()).includes("across the link from m1, m2"), 90_000);
	// psql connects in its first milliseconds, from a network that is new on this machine.
	const psql = [`${bin}/psql`, "-Atc", "select 6 * 7", "postgres://postgres:secret@db.internal/postgres"];
	expect(await compose(2, "run", "-T", "--rm", "--no-deps", "web", ...psql)).toBe("42\n");
	const stranger = [
		"--add-host=db.internal:host-gateway",
		...volumes.map((each) => `--volume=${each}`),
		"busybox:static",
	];
	const refused = await outcome(...third.command("docker", "run", "--rm", ...stranger, ...psql));
	expect(refused).toMatchObject({ exitCode: 2, stderr: expect.stringContaining("closed the connection") });
	const [entry] = JSON.parse(await third.disco("watch", "-type=service", "-service=shop-web"));
	expect([entry.Service.Address, entry.Service.Port ?? 0]).toEqual([cluster.addressOf(1), 0]);
}, 600_000);
