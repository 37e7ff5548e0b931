import { readdirSync, realpathSync } from "node:fs";
import { resolve } from "node:path";
import { programPath } from "../support/tools.ts";

/** Settings of a Compose service. The recipe's own settings are merged into them and take precedence. */
export type StandIn = Readonly<Record<string, unknown>>;

const readOnly = (...paths: readonly string[]) => paths.map((path) => `${path}:${path}:ro`);

/** Runs recipe-application.mjs with these arguments. */
export function application(...words: readonly string[]): StandIn {
	return {
		image: "node:24-trixie-slim",
		// node_modules may be a link that leaves the checkout.
		volumes: readOnly(process.cwd(), realpathSync("node_modules")),
		entrypoint: ["node", resolve("test/docker/recipe-application.mjs"), ...words],
		stop_signal: "SIGKILL",
	};
}

/** Runs one of this machine's programs, which can also read the files in `paths`. */
export function program(name: string, words: readonly string[] = [], paths: readonly string[] = []): StandIn {
	const path = realpathSync(programPath(name));
	return {
		image: "busybox:static",
		volumes: readOnly("/usr", "/lib", "/lib64", path, ...paths),
		entrypoint: [path, ...words],
		stop_signal: "SIGKILL",
	};
}

/** Runs this machine's PostgreSQL, with `psql` on the PATH. */
export function postgres(): StandIn {
	const bin = `/usr/lib/postgresql/${readdirSync("/usr/lib/postgresql").sort().at(-1)}/bin`;
	const server = `echo $$POSTGRES_PASSWORD >/tmp/password; initdb -N -U postgres --pwfile /tmp/password /tmp/data
		{ echo local all all trust; echo host all all all scram-sha-256; } >/tmp/data/pg_hba.conf
		exec postgres -F -D /tmp/data -h 0.0.0.0 -k /tmp`;
	return {
		image: "busybox:static",
		volumes: readOnly("/usr", "/lib", "/lib64"),
		environment: { PATH: `${bin}:/bin` },
		user: "node",
		command: ["sh", "-ec", server],
		stop_signal: "SIGKILL",
	};
}

/** Does nothing, and ignores the recipe's command. */
export const idle: StandIn = {
	image: "busybox:static",
	entrypoint: ["sh", "-c", "exec sleep 3600"],
	stop_signal: "SIGKILL",
};

export const applications = {
	"shop:1": application("http", "5000", "shop:1"),
	"shop:2": application("http", "5000", "shop:2"),
	"photos:1": application("http", "5000", "photos:1"),
	"wiki:1": application("http", "3000", "wiki:1"),
	"chat:1": application("http", "5000", "chat:1"),
	"api:1": application("grpc", "50051"),
};
