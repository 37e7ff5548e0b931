import { afterEach, expect, it } from "vitest";
import type { Timeline } from "../../../protocol/api/index.ts";
import { agent, closeAgents, put } from "../testing/test-agent.ts";

afterEach(closeAgents);

it("returns pages of changes, newest first", async () => {
	const { base } = await agent();
	for (const key of ["a", "b", "c"]) await put(`${base}/v1/kv/${key}`, key);
	const page = async (query: string) => {
		const { Entries, Next } = (await (await fetch(`${base}/v1/disco/timeline?kind=key&${query}`)).json()) as Timeline;
		return [Entries.map(({ Key }) => Key).join(""), Next] as const;
	};
	const [names, next] = await page("since=1h&limit=2");
	expect(names).toBe("cb");
	expect(await page(`limit=2&after=${next}`)).toEqual(["a", undefined]);
});

it.each(["kind=keys", "kind=key,", "since=yesterday", "after=x", "limit=0", "limit=many"])(
	"refuses %s",
	async (query) => {
		const response = await fetch(`${(await agent()).base}/v1/disco/timeline?${query}`);
		expect(response.status).toBe(400);
		expect(await response.text()).toMatch(new RegExp(`^(?:Invalid value for )?${query.split("=")[0]}`));
	},
);
