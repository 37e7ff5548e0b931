import { startCrowd } from "../support/crowd/index.ts";
import { eventually } from "../support/programs.ts";
import { type prepareExampleSite, readmeWords } from "./example-site.ts";

export type Site = ReturnType<typeof prepareExampleSite>;

export const visit = ({ host }: Site) =>
	startCrowd({ sites: [{ url: "http://api.localhost/", address: `${host}:8080`, service: "api" }], perSecond: 100 });

/** Starts the line with the instance `a`, and waits until the first reload is over. */
export async function startWithOneInstance(site: Site, words = readmeWords) {
	const first = await site.addInstance("a");
	const tool = site.start(words);
	await site.serves(["a"]);
	await eventually("the end of the first reload", () => site.reloads() > 0);
	return { first, tool };
}
