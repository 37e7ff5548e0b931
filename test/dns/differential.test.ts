import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { fakeRandom } from "../../lib/env/testing/index.ts";
import { newNetwork } from "../support/addresses.ts";
import { consulProgram } from "../support/dev-agents.ts";
import { difference } from "./differential.ts";
import { startFuzzAgent } from "./fuzz-agents.ts";
import { randomWorld } from "./fuzz-catalog.ts";
import { randomQuestion } from "./fuzz-questions.ts";
import { startRecursorStub } from "./recursor-stub.ts";

const network = newNetwork();

/** Compares the answers of the real Consul and of disco for random catalogs, configurations and questions. */
const consul = consulProgram();

const isExploring = process.env["DISCO_EXPLORE"] !== undefined;
const worlds = isExploring ? 100 : 4;
const questions = isExploring ? 400 : 150;
const firstSeed = Number(process.env["PROPERTY_SEED"] ?? 1);

const recursor = { host: `${network}.53`, port: 5353 };
const hosts = { ours: `${network}.1`, theirs: `${network}.2` };

describe("DNS answers match the real Consul's", () => {
	let stub: { close(): void } | undefined;
	beforeAll(async () => {
		stub = await startRecursorStub(recursor);
	});
	afterAll(() => stub?.close());

	for (let number = 0; number < worlds; number++) {
		const seed = firstSeed + number;
		test(`world ${seed}: ${questions} questions`, async () => {
			const random = fakeRandom(seed);
			const world = randomWorld(random, [`${recursor.host}:${recursor.port}`]);
			const [ours, theirs] = await Promise.all([
				startFuzzAgent([process.execPath, "dist/disco.js"], hosts.ours, world),
				startFuzzAgent([consul], hosts.theirs, world),
			]);

			try {
				for (let asked = 0; asked < questions; asked++) {
					const question = randomQuestion(random, world.vocabulary);
					expect(await difference(question, ours.dns, theirs.dns, random)).toBeUndefined();
				}
			} finally {
				await Promise.all([ours.stop(), theirs.stop()]);
			}
		});
	}
});
