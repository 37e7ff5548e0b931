import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { freePort } from "../agent/support.ts";
import { newHost } from "../support/addresses.ts";
import { type EtcdMember, startEtcd } from "../support/etcd.ts";
import { background, eventually } from "../support/programs.ts";
import { renewalCounts, testServer } from "./server.ts";

const program = "etcd-newest";

test("the newest etcd stores the log, also if the list of its members begins with a learner", async () => {
	const host = newHost();
	const etcd = await startEtcd({ program, host });
	onTestFinished(() => etcd.stop());
	const voter = etcd.members[0] as EtcdMember;
	const port = await freePort(host);
	const peer = `http://${host}:${await freePort(host)}`;
	const { members } = (await etcd.post("cluster/member/add", { peerURLs: [peer], isLearner: true })) as {
		members: readonly { name?: string; peerURLs: readonly string[] }[];
	};
	const peers = members.map(({ name = "learner", peerURLs }) => `${name}=${peerURLs[0]}`);
	const learner = background(program, [
		...["--name", "learner", "--data-dir", join(voter.dir, "../learner")],
		...["--initial-cluster", peers.join(), "--initial-cluster-state", "existing"],
		...["--listen-client-urls", `http://${host}:${port}`, "--advertise-client-urls", `http://${host}:${port}`],
		...["--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer],
	]);
	onTestFinished(() => learner.stop("SIGKILL"));
	await eventually("the learner serves", () => learner.output().includes("serving client traffic"));

	const server = testServer({ members: [{ ...voter, port }, voter] }, { snapshotAfterEntries: 5, trailingEntries: 0 });
	onTestFinished(() => server.log.close());
	await server.log.start();
	await eventually("the server leads", () => server.log.state().role === "leader");
	for (let count = 0; count < 20; count++) await server.write(String(count));
	await eventually("a snapshot", () => server.log.state().snapshotIndex > 0);
	expect(server.log.stats()).toMatchObject({
		endpoint: `${host}:${voter.port}`,
		version: expect.stringMatching(/^3\.7/),
	});

	const second = testServer(etcd, { id: "s2" });
	onTestFinished(() => second.log.close());
	await second.log.start();
	await eventually("a second server has the state", () => second.machine.items.length === 20);
	await eventually("renewals", async () => /OK \d\d/.test((await renewalCounts(etcd)).join()), 60_000);
	expect(await renewalCounts(etcd)).toHaveLength(1);
}, 120_000);
