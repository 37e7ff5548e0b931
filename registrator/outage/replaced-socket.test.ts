import { expect, test } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { silentLogger } from "../../lib/log/index.ts";
import type { Docker, DockerEvent } from "../docker/docker.ts";
import { fakeDocker } from "../testing/fake-docker.ts";
import { emptyLastContact, ReplacedSocket } from "./replaced-socket.ts";
import { type DaemonListeners, parseDaemonListeners } from "./socket-mount.ts";

const path = "/run/docker.sock";

/** A container that watches Docker through a mounted socket. */
function container(policy: object, { hasController = true } = {}) {
	const clock = new FakeClock();
	const daemon = fakeDocker();
	const controller = (inode: string) =>
		hasController ? [{ path: `/run/docker/libnetwork/${inode}.sock`, inode }] : [];
	const listeners: DaemonListeners = { api: [{ path, inode: "1" }], controller: controller("2") };
	const host = { policy, isDeleted: false, listeners };
	let inodes = 2;
	const exits: string[] = [];
	let confirm: (() => boolean) | undefined;
	let emit = (_: DockerEvent) => {};

	const plain: Docker = {
		...daemon,
		inspect: async () => ({ Name: "/disco", RestartCount: 3, HostConfig: { RestartPolicy: host.policy } }),
		follow(options) {
			emit = options.onEvent;
			return daemon.follow(options);
		},
	};
	const lastContact = emptyLastContact();
	const open = () =>
		new ReplacedSocket(plain, {
			mount: { containerId: "own", isDeleted: () => host.isDeleted, listeners: () => host.listeners },
			lastContact,
			selfRestart({ code }, confirmExit) {
				exits.push(code);
				confirm = confirmExit;
			},
			clock,
			logger: silentLogger,
		}).docker;
	let docker = open();
	const follow = () => docker.follow({ signal: new AbortController().signal, onOpen() {}, onEvent() {} });

	return {
		exits,
		confirm: () => confirm?.(),
		async connect() {
			void follow();
			await clock.advanceAsync(1);
		},
		async update(changed: object) {
			host.policy = changed;
			emit({ kind: "update", containerId: "own", containerName: "", timeMs: 0, exitCode: 0, signal: 0 });
			await clock.advanceAsync(1);
		},
		signal(containerId: string) {
			emit({ kind: "kill", containerId, containerName: "", timeMs: 0, exitCode: 0, signal: 1 });
		},
		restartRegistrator() {
			docker = open();
		},
		stopDaemon() {
			daemon.failing = "everything";
			daemon.endStream();
			Object.assign(host, { isDeleted: true, listeners: { api: [], controller: [] } });
		},
		listen(at = path) {
			host.listeners = { api: [{ path: at, inode: String(++inodes) }], controller: [] };
		},
		finishStart() {
			host.listeners = { ...host.listeners, controller: controller(String(++inodes)) };
		},
		/** Tries to reconnect each second, and returns the last error. */
		async retry(seconds: number) {
			let error: unknown;
			for (let count = 0; count < seconds; count++) {
				error = await follow().catch((each: unknown) => each);
				await clock.advanceAsync(1_000);
			}
			return error;
		},
	};
}

async function restartDaemon(own: ReturnType<typeof container>, at = path): Promise<void> {
	own.stopDaemon();
	own.listen(at);
	await own.retry(1);
	own.finishStart();
	await own.retry(60);
}

test.each([
	[{ Name: "unless-stopped" }, 1],
	[{ Name: "always" }, 1],
	[{ Name: "on-failure", MaximumRetryCount: 0 }, 1],
	[{ Name: "on-failure", MaximumRetryCount: 4 }, 1],
	[{ Name: "on-failure", MaximumRetryCount: 3 }, 0],
	[{ Name: "no" }, 0],
	[{}, 0],
])("with the policy %j, a restart of Docker causes %i exits", async (policy, count) => {
	const own = container(policy);
	await own.connect();
	await restartDaemon(own);

	expect(own.exits).toEqual(Array(count).fill("DOCKER_SOCKET_REPLACED"));
});

test.each([
	["always", "no", 0],
	["no", "always", 1],
])("docker update from %s to %s counts", async (before, after, count) => {
	const own = container({ Name: before });
	await own.connect();
	await own.update({ Name: after });
	await restartDaemon(own);

	expect(own.exits).toHaveLength(count);
});

test.each([
	["own", 0],
	["another", 1],
])("after docker kill -s HUP of the %s container, a restart of Docker causes %i exits", async (id, count) => {
	const own = container({ Name: "unless-stopped" });
	await own.connect();
	own.signal(id);
	await restartDaemon(own);

	expect(own.exits).toHaveLength(count);
});

test("a container that serves again after a rollback exits if Docker has restarted meanwhile", async () => {
	const own = container({ Name: "unless-stopped" });
	await own.connect();
	own.restartRegistrator();
	await restartDaemon(own);

	expect(own.exits).toHaveLength(1);
});

test("a restart is confirmed only while the same daemon is running, and is requested again for the next", async () => {
	const own = container({ Name: "unless-stopped" });
	await own.connect();
	await restartDaemon(own);
	expect(own.confirm()).toBe(true);

	own.stopDaemon();
	expect(own.confirm()).toBe(false);
	own.listen();
	own.finishStart();
	expect(own.confirm()).toBe(false);

	await own.retry(60);
	expect([own.exits.length, own.confirm()]).toEqual([2, true]);
});

test("a restart is not confirmed after docker kill -s HUP", async () => {
	const own = container({ Name: "unless-stopped" });
	await own.connect();
	await restartDaemon(own);
	own.signal("own");
	expect(own.confirm()).toBe(false);

	await own.retry(60);
	expect(own.exits).toHaveLength(1);
});

test("it stays while the daemon is down, also if a socket listens for it, and names the remedy", async () => {
	const own = container({ Name: "always" });
	await own.connect();
	own.stopDaemon();
	await own.retry(100);
	own.listen();
	const error = await own.retry(100);

	expect(own.exits).toEqual([]);
	expect(error).toBeInstanceOf(DiscoError);
	expect(error).toMatchObject({ code: "DOCKER_UNREACHABLE", message: expect.stringContaining("docker restart disco") });
});

test("it stays if the daemon now listens at another path", async () => {
	const own = container({ Name: "always" });
	await own.connect();
	await restartDaemon(own, "/run/other/docker.sock");

	expect(own.exits).toEqual([]);
});

test("a container that has never reached Docker does not exit, so that it cannot loop", async () => {
	const own = container({ Name: "always" });
	await restartDaemon(own);

	expect(own.exits).toEqual([]);
});

test("it stays while the daemon fails at each start", async () => {
	const own = container({ Name: "always" });
	await own.connect();
	for (let attempt = 0; attempt < 20; attempt++) {
		own.stopDaemon();
		own.listen();
		own.finishStart();
		await own.retry(8);
	}

	expect(own.exits).toEqual([]);
});

test("with an engine that has only one socket, it exits when the new socket has lasted", async () => {
	const own = container({ Name: "always" }, { hasController: false });
	await own.connect();
	own.stopDaemon();
	own.listen();

	await own.retry(10);
	expect(own.exits).toEqual([]);
	await own.retry(10);
	expect(own.exits).toHaveLength(1);
});

test("only the listening sockets of the daemon are found in the kernel's table", () => {
	const table = `Num       RefCount Protocol Flags    Type St Inode Path
0000000000000000: 00000002 00000000 00010000 0001 01   812 /run/docker.sock
0000000000000000: 00000003 00000000 00000000 0001 03 20813 /run/docker.sock
0000000000000000: 00000002 00000000 00010000 0001 01 20814 /run/docker/metrics.sock
0000000000000000: 00000003 00000000 00000000 0001 03 20815
0000000000000000: 00000002 00000000 00010000 0001 01 20816 /run/docker/libnetwork/0c5e.sock
`;

	expect(parseDaemonListeners("docker.sock", table)).toEqual({
		api: [{ path, inode: "812" }],
		controller: [{ path: "/run/docker/libnetwork/0c5e.sock", inode: "20816" }],
	});
});
