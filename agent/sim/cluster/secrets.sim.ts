import { expect, it } from "vitest";
import { errorMessage } from "../../../lib/errors.ts";
import { bytes, read, startServer, write } from "../../datacenter/testing/test-server.ts";
import type { Endpoints } from "../../endpoints/index.ts";
import { createSigner } from "../../enrollment/identity/index.ts";
import { ServerIdentity } from "../../enrollment/server/testing/server-identity.ts";
import { createStateMachine, encodeCommand, encodeRestoreOptions } from "../../fsm/index.ts";
import { aclTestSettings } from "../../security/authorization/acl/testing/acl-server.ts";
import type { EnrollmentChange, KvRecord } from "../../state/index.ts";
import { seedsTimeoutMs } from "../timeout.ts";
import { Cluster } from "./cluster.ts";
import { checkStoresEqual } from "./compare-stores.ts";
import type { SimulatedServer } from "./server.ts";

const firstSeed = Number(process.env["SIM_SEED"] ?? 1);
const seedCount = process.env["DISCO_EXPLORE"] === undefined ? 3 : 300;
const stepCount = 60;
const stale = { ...read, consistency: "stale" } as const;
const valuePrefix = "password of ";

interface Backup {
	readonly pieces: readonly Uint8Array[];
	readonly index: number;
	readonly keys: readonly string[];
	/** A copy of the server's identity file from the same moment. */
	readonly identity: ServerIdentity;
}

/** A secure cluster in which every key is a secret, and has a value that names the key. */
class SecretsCluster extends Cluster {
	readonly #signer = createSigner("first", { nowMs: this.clock.nowMs(), servers: {} });
	readonly identities = new Map(this.servers.map(({ id }) => [id, new ServerIdentity(id, this.#signer)]));
	/** The keys that must exist. */
	confirmed = new Set<string>();
	readonly backups: Backup[] = [];
	readonly signers = new Set<string>();
	readonly failedReads: string[] = [];
	restoreCount = 0;
	members = this.servers;
	#writeCount = 0;

	async create(): Promise<void> {
		this.workloads = [{ acl: aclTestSettings(), enrollment: ({ server }) => this.identityOf(server).settings }];
		for (const server of this.servers) server.boot(true);
		await this.settle();

		const { sealKey: _, ...signer } = this.#signer;
		const changes: EnrollmentChange[] = [
			...[...this.identities.values()].map(
				(each) => ({ kind: "admit", admission: each.admission(), usedToken: "" }) as const,
			),
			{ kind: "create", content: { authorities: [signer.certificate], signer, domain: "consul" } },
		];
		for (const change of changes) this.#send(this.leader?.log?.propose(encodeCommand({ kind: "enrollment", change })));
		await this.run(2_000);
	}

	identityOf({ id }: { readonly id: string }): ServerIdentity {
		return this.identities.get(id) as ServerIdentity;
	}

	/** Ends all faults, and waits until the servers have caught up. */
	async settle(): Promise<void> {
		this.weather.heal();
		this.weather.change({ delayMsMin: 1, delayMsMax: 10, lossRate: 0, duplicateRate: 0 });
		for (const server of this.members) if (!server.isPoweredOn) server.boot();
		await this.run(15_000);
	}

	/** Writes a new secret, and at the same time gives an existing one a new value with an ordinary write. */
	sendWrites(): void {
		const { confirmed, leader } = this;
		const set = (key: string) =>
			({ operation: "set", key, value: bytes(`${valuePrefix}${key} ${this.#writeCount++}`), flags: 0n }) as const;
		if (confirmed.size > 0) this.#send(leader?.endpoints?.kv.write(set(this.pick([...confirmed])), write));

		const key = `k${this.#writeCount}`;
		this.#send(leader?.endpoints?.kv.write({ ...set(key), secret: true }, write).then(() => confirmed.add(key)));
	}

	rotate(): void {
		this.#send(this.#enrollment?.rotateAuthority(this.chance(0.3), write));
	}

	backUp(): void {
		const server = this.leader;
		if (server?.store === undefined || server.log === undefined) return;

		const pieces = [...createStateMachine(server.store).snapshot()];
		const keys = server.store.kvSecrets("").value.map(({ key }) => key);
		this.backups.push({
			pieces,
			keys,
			index: server.log.state().appliedIndex,
			identity: this.identityOf(server).copy(),
		});
	}

	/** Restores a backup in the running cluster, whose leader may be killed meanwhile. */
	async restore(): Promise<void> {
		if (this.backups.length === 0) return;
		await this.settle();

		const { pieces, index, keys } = this.pick(this.backups);
		// Whether or not the restore happens, the keys of both states remain.
		this.confirmed = new Set(keys.filter((key) => this.confirmed.has(key)));
		const options = encodeRestoreOptions({ accessorId: "" });
		const restored = this.leader?.log?.restore({
			pieces,
			newestIndex: index,
			yieldToEventLoop: () => this.sleep(0),
			options,
		});
		this.#send(
			restored?.then(() => {
				this.restoreCount++;
				for (const key of keys) this.confirmed.add(key);
			}),
		);

		await this.run(this.between(0, 300));
		if (this.chance(0.3)) this.leader?.crash();
		await this.settle();
	}

	/** Removes a server permanently, as if it had been stolen. */
	async removeServer(): Promise<void> {
		await this.settle();
		const victim = this.pick(this.servers.filter(({ isLeader }) => !isLeader));
		victim.crash();
		this.members = this.servers.filter((each) => each !== victim);
		this.#send(this.#enrollment?.remove(victim.id, write));
		await this.run(1_000);
	}

	disturb(): void {
		const victim = this.chance(0.6) ? (this.leader ?? this.pick(this.members)) : this.pick(this.members);
		if (this.chance(0.7)) victim.crash();
		else this.weather.cutOff(victim.id);
	}

	/** Reads every secret on each running server, however far it has replayed its log. */
	async observe(): Promise<void> {
		for (const server of this.members) {
			const signer = server.store?.enrollment.get().value?.signer;
			if (signer !== undefined) this.signers.add(signer.certificate);
			const mayUpdate = signer !== undefined && server.isLeader;
			if (mayUpdate && this.chance(0.5)) this.identityOf(server).update(signer);

			const listed = server.endpoints?.kv.list("", stale).then(({ value }) => checkValues(value));
			void listed?.catch((error: unknown) => this.failedReads.push(`${server.id}: ${errorMessage(error)}`));
		}
		await this.run(1);
	}

	get #enrollment() {
		return (this.leader?.endpoints as Endpoints | undefined)?.enrollment;
	}

	#send(request: Promise<unknown> | undefined): void {
		request?.catch((error: unknown) => this.trace(`not confirmed: ${errorMessage(error)}`));
	}
}

/** Checks that the records are secrets with their own values, and returns their keys. */
function checkValues(records: readonly KvRecord[]): readonly string[] {
	const wrong = records.filter(
		({ key, value, secret }) => !secret || !Buffer.from(value).includes(`${valuePrefix}${key} `),
	);
	expect(wrong).toEqual([]);
	return records.map(({ key }) => key);
}

async function readKeys({ endpoints }: Pick<SimulatedServer, "endpoints">): Promise<readonly string[]> {
	return checkValues((await endpoints?.kv.list("", stale))?.value ?? []);
}

/** Loads a backup into the server of a new cluster, which has only this identity file. */
async function readElsewhere({ pieces }: Backup, identity: ServerIdentity): Promise<readonly string[]> {
	const { store, endpoints } = await startServer({ enrollment: () => identity.settings });
	await createStateMachine(store).restore(pieces);
	return checkValues((await endpoints.kv.list("", stale)).value);
}

async function runSteps(world: SecretsCluster): Promise<void> {
	for (let step = 0; step < stepCount; step++) {
		if (step === stepCount - 15) await world.removeServer();
		else if (world.chance(0.06)) await world.restore();

		world.sendWrites();
		if (world.chance(0.4)) world.rotate();
		if (world.chance(0.15)) world.backUp();
		await world.run(world.between(0, 30));
		if (world.chance(0.25)) world.disturb();

		await world.run(world.between(0, 6_000));
		world.weather.heal();
		for (const server of world.members) if (!server.isPoweredOn) server.boot();
		await world.run(world.between(0, 200));
		await world.observe();
	}
	await world.settle();
}

it("loses no secret in rotations, restores, removals, leader changes and crashes", {
	timeout: seedsTimeoutMs,
}, async () => {
	const totals = { secrets: 0, rotations: 0, restores: 0, backups: 0 };

	for (let seed = firstSeed; seed < firstSeed + seedCount; seed++) {
		// Yield, so that the worker can report its progress to the test runner.
		await new Promise((resolve) => setImmediate(resolve));
		const world = new SecretsCluster({ seed, serverCount: 3 });
		await world.create();
		await runSteps(world);

		const label = `SIM_SEED=${seed}`;
		checkStoresEqual(world, world.members);
		expect(world.invariants.violation, label).toBeUndefined();
		expect(world.failedReads, label).toEqual([]);
		for (const server of world.members)
			expect(await readKeys(server), label).toEqual(expect.arrayContaining([...world.confirmed]));

		// A backup opens with the identity file of its time, and with that of today.
		const leader = world.leader as SimulatedServer;
		const newest = world.identityOf(leader);
		newest.update(leader.store?.enrollment.get().value?.signer as never);
		for (const backup of world.backups) {
			expect(Buffer.concat(backup.pieces).includes(valuePrefix), label).toBe(false);
			for (const identity of [backup.identity, newest])
				expect(await readElsewhere(backup, identity), label).toEqual(backup.keys);
		}

		totals.secrets += world.confirmed.size;
		totals.rotations += world.signers.size - 1;
		totals.restores += world.restoreCount;
		totals.backups += world.backups.length;
	}

	process.stdout.write(`${seedCount} seeds: ${JSON.stringify(totals)}\n`);
	expect(Math.min(...Object.values(totals))).toBeGreaterThan(0);
});
