import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Background, background } from "../../test/support/programs.ts";
import { programPath } from "../../test/support/tools.ts";
import { cpuMs } from "../process-figures.ts";

/** A running balancer with everything that it needs to follow Docker. */
export interface Contender {
	readonly name: string;
	readonly httpPort: number;
	readonly httpsPort: number;
	readonly programs: readonly Background[];
}

const node = (program: string, ...args: string[]) => background(process.execPath, [`dist/${program}.js`, ...args]);

/**
 * Starts the programs of the disco-edge image, with its version of HAProxy. `certificates` is a directory that contains
 * site.pem.
 */
export function startDisco(dir: string, certificates: string): Contender {
	const agent = ["-server", "-bootstrap", `-data-dir=${dir}/agent`, "-bind=127.0.0.1"];
	const balancer = [
		`-data-dir=${dir}/balancer`,
		`-program=${programPath("haproxy-3.2")}`,
		"-http-port=8080",
		"-https-port=8443",
		`-certificates=${certificates}`,
	];
	return {
		name: "disco",
		httpPort: 8080,
		httpsPort: 8443,
		programs: [
			node("disco", "agent", ...agent),
			node("disco-registrator", "-internal", "-explicit", "-cleanup", "-retry-attempts=-1", "consul://127.0.0.1:8500"),
			node("disco-template", "balancer", ...balancer, "-http=9480"),
		],
	};
}

export function startTraefik(dir: string, certificates: string): Contender {
	const pem = join(certificates, "site.pem");
	const file = join(dir, "traefik.yaml");
	const dynamic = {
		tls: { certificates: [{ certFile: pem, keyFile: pem }] },
		http: { middlewares: { again: { retry: { attempts: 4, initialInterval: "100ms" } } } },
	};

	writeFileSync(file, JSON.stringify(dynamic));
	const args = [
		"--global.checkNewVersion=false",
		"--global.sendAnonymousUsage=false",
		"--entryPoints.web.address=:9080",
		"--entryPoints.web.http.middlewares=again@file",
		"--entryPoints.secure.address=:9443",
		"--entryPoints.secure.http.tls=true",
		"--entryPoints.secure.http.middlewares=again@file",
		`--providers.file.filename=${file}`,
		`--providers.docker.endpoint=${process.env["DOCKER_HOST"]}`,
		"--providers.docker.exposedByDefault=false",
	];

	return { name: "Traefik", httpPort: 9080, httpsPort: 9443, programs: [background(programPath("traefik"), args)] };
}

/** Caddy does not follow Docker, so it gets the address of one container. */
export function startCaddy(dir: string, certificates: string, host: string, upstream: string): Contender {
	const pem = join(certificates, "site.pem");
	const file = join(dir, "Caddyfile");
	const proxy = `\treverse_proxy ${upstream}\n`;
	writeFileSync(
		file,
		`{\n\tadmin off\n\tauto_https off\n\tocsp_stapling off\n}\nhttp://${host}:7080 {\n${proxy}}\nhttps://${host}:7443 {\n\ttls ${pem} ${pem}\n${proxy}}\n`,
	);

	const env = { XDG_DATA_HOME: dir, XDG_CONFIG_HOME: dir };
	return {
		name: "Caddy",
		httpPort: 7080,
		httpsPort: 7443,
		programs: [background(programPath("caddy"), ["run", "--config", file], { env })],
	};
}

/** Returns the CPU time of all of a contender's processes. */
export function contenderCpuMs(contender: Contender): number {
	return processesOf(contender).reduce((sum, pid) => sum + cpuMs(pid), 0);
}

/**
 * Returns the memory of all of a contender's processes in MB, with shared pages divided among the processes that use
 * them (PSS).
 */
export function proportionalMb(contender: Contender): number {
	const kilobytesOf = (pid: number) =>
		Number(/^Pss: +(\d+)/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, "utf8"))?.[1]);
	return (processesOf(contender).reduce((sum, pid) => sum + kilobytesOf(pid), 0) * 1024) / 1e6;
}

function processesOf({ programs }: Contender): readonly number[] {
	const tree = (pid: number): number[] => {
		const children = readdirSync(`/proc/${pid}/task`).map((task) =>
			readFileSync(`/proc/${pid}/task/${task}/children`, "utf8"),
		);
		return [pid, ...children.join(" ").split(" ").filter(Boolean).map(Number).flatMap(tree)];
	};
	return programs.flatMap(({ child }) => tree(child.pid ?? 0));
}
