import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { startGitea } from "../support/gitea.ts";
import { eventually } from "../support/programs.ts";
import type { DeployProject } from "./deploy-project.ts";
import { migration, newProject, prints, timeoutMs, useDeployMachine } from "./deploy-steps.ts";
import { postgres, program } from "./recipe-images.ts";

// Real programs keep their rows through each way in which a deployment can end. Each new image converts the data in
// silence, and has the only copy of the rows in its container meanwhile, so a stop would lose them. A conversion ends
// only after the test has allowed it, through a file in /gate.

useDeployMachine();

const rowCount = 20;
const update_config = { monitor: "1s" };

/** Runs `convert` if the data has an older format than the image, and refuses a newer one. */
const startScript = (convert: string, serve: string) => `
	[ "$$(cat /data/format)" -le "$$FORMAT" ]
	if [ "$$(cat /data/format)" -lt "$$FORMAT" ]; then ${convert}; echo "$$FORMAT" >/data/format; fi
	exec ${serve}`;

interface Upgrade {
	readonly project: DeployProject;
	/** The service that has the data. */
	readonly name: string;
	write(image: string, setting: string): void;
	countRows(): Promise<number>;
}

async function createImages(project: DeployProject): Promise<void> {
	mkdirSync(join(project.directory, "gate"));
	const base = (await project.docker("create", "busybox:static")).trim();
	for (const format of [1, 2, 3])
		await project.docker("commit", `--change=ENV FORMAT=${format}`, base, `${project.name}:${format}`);
	await project.docker("rm", base);
}

async function expectRowsToSurvive({ project, name, write, countRows }: Upgrade): Promise<void> {
	const allow = (format: number) => writeFileSync(join(project.directory, `gate/${format}`), "");
	const lastLine = (output: string) => output.split("\n").findLast((line) => line.startsWith("Failed"));
	const forward = new RegExp(`^Failed, and ${name} is left on ${project.name}:\\d\\..* run: disco deploy$`);
	const expectAllRows = () => eventually("all rows are there", async () => (await countRows()) === rowCount, 60_000);
	await expectAllRows();

	// A timeout.
	write(`${project.name}:2`, "small");
	expect(lastLine(await project.failToDeploy("-timeout=10s"))).toMatch(forward);
	const converting = await project.containers();

	// A second deployment, and a rollback.
	write(`${project.name}:2`, "large");
	expect(await project.failToDeploy("-timeout=10s")).toContain("may still be converting");
	await expect(project.rollBack()).rejects.toThrow(/forward.* with disco deploy/);
	expect(await project.containers()).toEqual(converting);

	// The advice, before the conversion has ended.
	const advised = project.start();
	await prints(advised, /may still be converting/);
	allow(2);
	expect((await advised.exited).code, advised.output()).toBe(0);
	await expectAllRows();

	// Ctrl-C, right at the start of the new image.
	write(`${project.name}:3`, "large");
	const interrupted = project.start();
	await prints(interrupted, /stopping/);
	interrupted.child.kill("SIGINT");
	await prints(interrupted, /interrupted, but/);
	allow(3);
	await interrupted.exited;
	expect(lastLine(interrupted.output()), interrupted.output()).toMatch(forward);
	await expectAllRows();

	await project.deploy();
	await expectAllRows();
	expect(await project.docker("ps", "--all", "--quiet", "--filter=label=disco.balancer=false")).toBe("");
}

it(
	"keeps the rows of a PostgreSQL that has a depends_on",
	async () => {
		const project = newProject("postgres");
		await createImages(project);
		mkdirSync(join(project.directory, "data"));

		const create = "initdb -N -U postgres /data/pg >/dev/null";
		const privately = (command: string) =>
			`pg_ctl -s -w -D /data/pg -l /tmp/log -o "-F -h '' -k /tmp" start; ${command}; pg_ctl -s -w -D /data/pg stop`;
		const firstStart = `[ -e /data/pg ] || { ${create}; echo 1 >/data/format; }`;
		const convert = [
			privately("pg_dump -U postgres -f /tmp/dump"),
			"rm -r /data/pg",
			"until [ -e /gate/$$FORMAT ]; do sleep 0.2; done",
			create,
			privately("psql -q -U postgres -o /dev/null -f /tmp/dump"),
		].join("; ");

		const { environment, volumes, ...base } = postgres() as { environment: object; volumes: string[] };
		const write = (image: string, setting: string) =>
			project.write({
				prepare: { ...migration("sleep 999"), deploy: { update_config } },
				db: {
					...base,
					image,
					command: ["sh", "-ec", firstStart + startScript(convert, "postgres -F -D /data/pg -h 0.0.0.0 -k /tmp")],
					environment: { ...environment, PGHOST: "/tmp", CACHE: setting },
					volumes: [...volumes, "./data:/data", "./gate:/gate:ro"],
					stop_signal: "SIGINT",
					restart: "unless-stopped",
					depends_on: ["prepare"],
					deploy: { update_config },
				},
			});
		const query = (sql: string) => project.docker("exec", "postgres-db-1", "psql", "-U", "postgres", "-Atc", sql);

		await project.docker(
			"run",
			"--rm",
			`--volume=${project.directory}/data:/data`,
			"busybox:static",
			"chown",
			"node",
			"/data",
		);
		write("postgres:1", "small");
		await project.deploy();
		await eventually("the table", () => query(`create table orders as select generate_series(1, ${rowCount})`), 60_000);

		const countRows = async () => Number(await query("select count(*) from orders"));
		await expectRowsToSurvive({ project, name: "db", write, countRows });
	},
	timeoutMs,
);

it(
	"keeps the rows of a Gitea that has a route and SQLite",
	async () => {
		const project = newProject("gitea");
		await createImages(project);

		const data = join(project.directory, "data");
		const gitea = await startGitea("127.0.0.1", data);
		for (let row = 0; row < rowCount; row++) await gitea.create("orgs", { username: `team${row}` });
		await gitea.stop();

		const settings = readFileSync(join(data, "app.ini"), "utf8").replaceAll(data, "/data");
		const inContainer = settings
			.replace(/^HTTP_ADDR.*/m, "HTTP_ADDR = 0.0.0.0")
			.replace(/^HTTP_PORT.*/m, "HTTP_PORT = 5000");
		writeFileSync(join(data, "app.ini"), inContainer);
		writeFileSync(join(data, "format"), "1");

		// The conversion keeps writing, and takes longer than a program may need for an ordinary start.
		const sql = (statement: string) => `sqlite3 /data/gitea.db "${statement}"`;
		const convert = [
			`${sql("vacuum into '/tmp/copy.db'")}; ${sql("delete from user")}; step=0`,
			`until [ $$step -ge 15 ] && [ -e /gate/$$FORMAT ]; do step=$$((step + 1)); ${sql("pragma user_version = $$step")}; sleep 1; done`,
			sql("attach '/tmp/copy.db' as copy; insert into user select * from copy.user"),
		].join("; ");

		const { volumes, entrypoint } = program("gitea") as { volumes: string[]; entrypoint: [string] };
		const serve = `${entrypoint[0]} --work-path /data --config /data/app.ini web`;
		const write = (image: string, setting: string) =>
			project.write({
				web: {
					image,
					command: ["sh", "-ec", startScript(convert, serve)],
					environment: { PATH: "/usr/bin:/bin", HOME: "/tmp", CACHE: setting, SERVICE_5000_ROUTE: "http://gitea.test" },
					volumes: [...volumes, "./data:/data", "./gate:/gate:ro"],
					restart: "unless-stopped",
					deploy: { update_config },
				},
			});
		write("gitea:1", "small");
		await project.deploy();

		const countRows = async () => {
			const listed = await project.docker("exec", "gitea-web-1", "wget", "-qO-", "http://127.0.0.1:5000/api/v1/orgs");
			return (JSON.parse(listed) as unknown[]).length;
		};
		await expectRowsToSurvive({ project, name: "web", write, countRows });
	},
	timeoutMs,
);
