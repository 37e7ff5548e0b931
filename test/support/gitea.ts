import { generateKeyPairSync } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "../agent/support.ts";
import { type Background, background, succeed, whileRunning } from "./programs.ts";
import { programPath } from "./tools.ts";

export const giteaUser = { name: "ada", password: "analytical-engine", email: "ada@example.com" } as const;

export interface Gitea extends Background {
	readonly Address: string;
	readonly Port: number;
	readonly url: string;
	/** Sends a POST to the API as the user, and returns the response. */
	create(path: string, body: object): Promise<Record<string, string>>;
}

/** Starts Gitea with one user. It contacts no other host. */
export async function startGitea(host: string, dir: string): Promise<Gitea> {
	const port = await freePort(host);
	const url = `http://${host}:${port}`;
	mkdirSync(dir, { recursive: true });

	// Gitea is slow to create its own RSA key. It drops leading zeros when it publishes an EC key, so that clients reject
	// one such key in 128.
	const keyFile = join(dir, "jwt.pem");
	const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
	writeFileSync(keyFile, privateKey.export({ type: "pkcs8", format: "pem" }), { mode: 0o600 });

	const settings = {
		server: { HTTP_ADDR: host, HTTP_PORT: port, ROOT_URL: url, DISABLE_SSH: true, OFFLINE_MODE: true },
		database: { DB_TYPE: "sqlite3", PATH: join(dir, "gitea.db") },
		security: { INSTALL_LOCK: true },
		oauth2: { JWT_SIGNING_ALGORITHM: "RS256", JWT_SIGNING_PRIVATE_KEY_FILE: keyFile },
		"cron.update_checker": { ENABLED: false },
		actions: { ENABLED: false },
		log: { LEVEL: "warn" },
	};
	const sections = Object.entries(settings).map(
		([name, keys]) =>
			`[${name}]\n${Object.entries(keys)
				.map(([key, value]) => `${key} = ${value}\n`)
				.join("")}`,
	);

	writeFileSync(join(dir, "app.ini"), `I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true\n${sections.join("")}`);
	const words = ["--work-path", dir, "--config", join(dir, "app.ini")];
	const running = background(programPath("gitea"), [...words, "web"]);

	try {
		await whileRunning([running], "Gitea", async () => (await fetch(`${url}/api/healthz`)).ok);
		const { name, password, email } = giteaUser;
		const user = [`--username=${name}`, `--password=${password}`, `--email=${email}`, "--must-change-password=false"];
		await succeed(programPath("gitea"), [...words, "admin", "user", "create", ...user]);
	} catch (error) {
		await running.stop();
		throw error;
	}

	return {
		...running,
		Address: host,
		Port: port,
		url,
		async create(path, body) {
			const authorization = `Basic ${btoa(`${giteaUser.name}:${giteaUser.password}`)}`;
			const headers = { authorization, "content-type": "application/json" };
			const response = await fetch(`${url}/api/v1/${path}`, { method: "POST", headers, body: JSON.stringify(body) });
			if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
			return (await response.json()) as Record<string, string>;
		},
	};
}
