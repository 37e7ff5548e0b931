// disco-template runs this after each new haproxy.cfg. It checks the file, reloads HAProxy, and registers HAProxy as the service `haproxy`
// with one tag for each service in the file, so that api.haproxy.service.consul resolves to HAProxy.
//
// It reloads through HAProxy's master socket instead of SIGUSR2, because a master that is reloading ignores further signals. The socket
// refuses the command in this state, so that it can be repeated.
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { request } from "node:http";
import { connect } from "node:net";
import { hostname, networkInterfaces } from "node:os";

// Without a listener, SIGUSR1 would open Node's debugger.
process.on("SIGUSR1", () => {});

const file = process.env.HAPROXY_CFG ?? "/run/disco/haproxy.cfg";
const masterSocket = process.env.HAPROXY_MASTER ?? "/run/disco/master.sock";
/** How long HAProxy may take to start or reload. */
const patienceMs = 20_000;
const agent = new URL(`http://${(process.env.CONSUL_HTTP_ADDR ?? "127.0.0.1:8500").replace(/^https?:\/\//, "")}`);
const port = Number(process.env.HAPROXY_PORT ?? 8080);

try {
	execFileSync("haproxy", ["-c", "-f", file], { stdio: ["ignore", "ignore", "pipe"] });
} catch (error) {
	console.error(`reload: HAProxy refuses ${file}: ${String(error.stderr ?? error.message).trim()}`);
	process.exit(1);
}

// If HAProxy is not running yet, it reads this file when it starts.
if (isRunning("haproxy")) await reload();

const routed = [...readFileSync(file, "utf8").matchAll(/^\s*acl host_(\S+) /gm)].map((match) => match[1]);
const address = Object.values(networkInterfaces())
	.flat()
	.find((entry) => entry.family === "IPv4" && !entry.internal)?.address;
const registration = {
	ID: `haproxy-${hostname()}`,
	Name: "haproxy",
	Tags: routed,
	Address: address ?? "127.0.0.1",
	Port: port,
	Check: {
		TCP: `${address ?? "127.0.0.1"}:${port}`,
		Interval: "2s",
		Timeout: "1s",
		Status: "passing",
		DeregisterCriticalServiceAfter: "1m",
	},
};

const tokenFile = process.env.CONSUL_HTTP_TOKEN_FILE;
const token = tokenFile ? readFileSync(tokenFile, "utf8").trim() : (process.env.CONSUL_HTTP_TOKEN ?? "");
const outgoing = request(
	{
		host: agent.hostname,
		port: agent.port,
		path: "/v1/agent/service/register",
		method: "PUT",
		headers: token === "" ? {} : { "X-Consul-Token": token },
		timeout: 5000,
	},
	(response) => {
		response.resume();
		if (response.statusCode === 200) console.log(`reload: ${routed.length} service(s) routed: ${routed.join(", ")}`);
		else fail(`the agent at ${agent.host} answered ${response.statusCode}`);
	},
);
outgoing.on("timeout", () => outgoing.destroy(new Error("no answer within 5 s")));
outgoing.on("error", (error) => fail(`the agent at ${agent.host} cannot be reached: ${error.message}`));
outgoing.end(JSON.stringify(registration));

function isRunning(program) {
	return readdirSync("/proc").some((pid) => {
		try {
			return /^\d+$/.test(pid) && readFileSync(`/proc/${pid}/comm`, "utf8").trim() === program;
		} catch {
			return false;
		}
	});
}

async function reload() {
	const endMs = performance.now() + patienceMs;
	for (;;) {
		const { answer, error } = await command("reload");
		// HAProxy 2.7 and later answers when the new process runs. Older versions only close the connection.
		if (error === undefined && !answer.startsWith("Success=0")) return;
		if (error === undefined || performance.now() > endMs) {
			console.error(`reload: HAProxy cannot be reloaded: ${error?.message ?? answer.trim()}`);
			process.exit(1);
		}
		await new Promise((resolve) => setTimeout(resolve, 10));
	}
}

/** Sends a command to the master and resolves with its answer when the connection is closed. */
function command(words) {
	return new Promise((resolve) => {
		let answer = "";
		const socket = connect(masterSocket, () => socket.write(`${words}\n`));
		socket.setEncoding("utf8").on("data", (text) => {
			answer += text;
		});
		socket.setTimeout(patienceMs, () => socket.destroy(new Error("no answer from the master")));
		socket.on("error", (error) => resolve({ answer, error }));
		socket.on("close", () => resolve({ answer }));
	});
}

function fail(reason) {
	console.error(`reload: failed to register haproxy: ${reason}`);
	process.exitCode = 1;
}
