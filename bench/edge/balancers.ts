import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { edgeMachine } from "../../test/docker/edge-machine.ts";
import { background, succeed } from "../../test/support/programs.ts";
import { programPath } from "../../test/support/tools.ts";
import { type ProcessSample, processTrees, pssMb, sampleProcesses } from "../idle/processes.ts";

/** A running balancer. */
export interface Contender {
	readonly name: string;
	readonly httpPort: number;
	readonly httpsPort: number;
	/** The root of its tree of processes. */
	readonly pid: number | undefined;
}

export interface Stoppable extends Contender {
	stop(): Promise<void>;
}

/** Starts the disco-edge image as the guides do. */
export async function startDisco(): Promise<Stoppable> {
	const machine = edgeMachine();
	await machine.start();
	return {
		name: "disco",
		httpPort: 80,
		httpsPort: 443,
		pid: await containerPid("disco"),
		stop: () => machine.remove(),
	};
}

export async function containerPid(name: string): Promise<number> {
	return Number(await succeed("docker", ["inspect", "-f", "{{.State.Pid}}", name]));
}

/** `certificates` is a directory that contains site.pem. */
export function startTraefik(dir: string, certificates: string): Stoppable {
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

	const { child, stop } = background(programPath("traefik"), args);
	return { name: "Traefik", httpPort: 9080, httpsPort: 9443, pid: child.pid, stop };
}

/** Caddy does not follow Docker, so it gets the address of one container. */
export function startCaddy(dir: string, certificates: string, host: string, upstream: string): Stoppable {
	const pem = join(certificates, "site.pem");
	const file = join(dir, "Caddyfile");
	const proxy = `\treverse_proxy ${upstream}\n`;
	writeFileSync(
		file,
		`{\n\tadmin off\n\tauto_https off\n\tocsp_stapling off\n}\nhttp://${host}:7080 {\n${proxy}}\nhttps://${host}:7443 {\n\ttls ${pem} ${pem}\n${proxy}}\n`,
	);

	const env = { XDG_DATA_HOME: dir, XDG_CONFIG_HOME: dir };
	const { child, stop } = background(programPath("caddy"), ["run", "--config", file], { env });
	return { name: "Caddy", httpPort: 7080, httpsPort: 7443, pid: child.pid, stop };
}

/** Returns the CPU time of all of a contender's processes, including those that have exited. */
export function contenderCpuMs(contender: Pick<Contender, "pid">): number {
	return processesOf(contender).reduce((sum, { cpuMs }) => sum + cpuMs, 0);
}

/** Returns the memory of all of a contender's processes in MB, with shared pages divided among their users (PSS). */
export function proportionalMb(contender: Pick<Contender, "pid">): number {
	return processesOf(contender).reduce((sum, sample) => sum + pssMb(sample), 0);
}

function processesOf({ pid }: Pick<Contender, "pid">): readonly ProcessSample[] {
	const processes = processTrees(sampleProcesses(), (sample) => sample.pid === pid);
	if (processes.length === 0) throw new Error(`process ${pid} has exited`);
	return processes;
}
