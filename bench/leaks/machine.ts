import { chmodSync, cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { edgeMachine } from "../../test/docker/edge-machine.ts";
import { background, eventually, succeed } from "../../test/support/programs.ts";
import { programPath } from "../../test/support/tools.ts";

export interface MeasuredProxy {
	readonly name: string;
	readonly port: number;
	readonly host: string;
}

export const proxies: readonly MeasuredProxy[] = [
	{ name: "disco-edge", port: 80, host: "shop.example.com" },
	{ name: "own HAProxy", port: 8080, host: "shop.localhost" },
	{ name: "own nginx", port: 8081, host: "shop.localhost" },
	{ name: "Traefik", port: 8082, host: "shop.example.com" },
];

const shopOptions = [
	...["-eSERVICE_5000_NAME=shop", "-eSERVICE_5000_ROUTE=http://shop.example.com"],
	"-ltraefik.enable=true",
	"-ltraefik.http.routers.shop.rule=Host(`shop.example.com`)",
	"-ltraefik.http.services.shop.loadbalancer.server.port=5000",
];

const traefikArgs = [
	...["--global.checkNewVersion=false", "--global.sendAnonymousUsage=false"],
	"--entryPoints.web.address=127.0.0.1:8082",
	`--providers.docker.endpoint=${process.env["DOCKER_HOST"]}`,
	"--providers.docker.exposedByDefault=false",
];

/** Starts the proxies, two replicas of a shop, and two containers that are ready to take a replica's address. */
export async function startMachine() {
	const dir = mkdtempSync(join(tmpdir(), "bench-leaks-"));
	chmodSync(dir, 0o755);
	const edge = edgeMachine();
	await edge.start([], [...edge.socketOptions, "-eDISCO_LEASES"]);

	const create = (name: string, body: string, ...options: readonly string[]) => {
		const file = join(dir, `${name}.cfg`);
		const frontend = `frontend app\n\tbind :5000\n\thttp-request return content-type text/plain string ${body}\n`;
		writeFileSync(file, `global\n\tmaxconn 500\n\tnbthread 1\ndefaults\n\tmode http\n\ttimeout client 5m\n${frontend}`);
		const command = ["haproxy:3.2-trixie", "haproxy", "-db", "-f", "/app.cfg"];
		return edge.docker(
			"create",
			`--name=${name}`,
			"--stop-signal=USR1",
			`-v${file}:/app.cfg:ro`,
			...options,
			...command,
		);
	};
	await edge.docker("network", "create", "aside");
	for (const name of ["shop-1", "shop-2"]) await create(name, name, ...shopOptions);
	await create("other", "other");
	await create("idle", "other", "--network=aside");
	await edge.docker("start", "shop-1", "shop-2", "idle");

	const env = { XDG_CONFIG_HOME: dir, NGINX_LISTEN: "127.0.0.1:8081" };
	await succeed("sh", ["-c", "docker run --rm --log-driver none disco-edge tools | tar -x"], {
		cwd: dir,
		timeoutMs: 300_000,
	});
	await eventually("the login works", () => succeed(join(dir, "bin/disco"), ["login", "-docker"], { env }), 60_000);

	const startTemplate = (proxy: string, file: string) => {
		const cwd = join(dir, proxy);
		cpSync(join(dir, "lib/disco/examples", proxy), cwd, { recursive: true });
		const args = ["-template", `${proxy}.ctmpl:${file}`, "-exec", "./reload"];
		return background(join(dir, "bin/disco-template"), args, { cwd, env });
	};
	const programs = [
		startTemplate("haproxy", "haproxy.cfg"),
		startTemplate("nginx", "nginx.conf"),
		background(programPath("traefik"), traefikArgs),
	];

	return {
		dir,
		async stop() {
			for (const program of programs) await program.stop();
			for (const file of ["haproxy/haproxy.pid", "nginx/nginx.pid"].map((path) => join(dir, path)).filter(existsSync))
				process.kill(Number(readFileSync(file, "utf8")));
			rmSync(dir, { recursive: true, force: true });
		},
	};
}
