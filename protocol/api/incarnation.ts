/**
 * When a cluster is restored from a backup with the keys of a previous cluster, it is a new "incarnation" of that
 * cluster. Agents of both incarnations can talk to each other, although their servers have different data, so agents
 * have to tell the servers apart. An incarnation is identified by the time of its restore in milliseconds, or by 0 if
 * the cluster was never restored.
 */

/** The gossip tag that holds an agent's incarnation. It is omitted for incarnation 0. */
export const incarnationTag = "disco_inc";

/** The fields of a gossip pool member that this module needs. */
export interface TaggedMember {
	readonly name: string;
	readonly status: string;
	readonly tags: Readonly<Record<string, string>>;
}

/** Returns the incarnation in a member's gossip tags. A missing or invalid tag means incarnation 0. */
export function readIncarnation(tags: TaggedMember["tags"]): number {
	const text = tags[incarnationTag];
	return text !== undefined && /^\d{1,15}$/.test(text) ? Number(text) : 0;
}

/** Returns the gossip tags that announce an incarnation. */
export function incarnationTags(incarnation = 0): TaggedMember["tags"] {
	return incarnation === 0 ? {} : { [incarnationTag]: String(incarnation) };
}

/** Returns a phrase that describes an incarnation in messages. */
export function describeIncarnation(incarnation: number): string {
	if (incarnation === 0) return "the original cluster";
	return `the cluster restored at ${new Date(incarnation).toISOString().slice(0, 19)}Z`;
}

function isServer({ tags }: TaggedMember): boolean {
	return tags["role"] === "consul";
}

/** Returns the names of the servers that are alive, by incarnation. */
export function aliveServersByIncarnation(members: readonly TaggedMember[]): ReadonlyMap<number, readonly string[]> {
	const servers = members.filter((member) => member.status === "alive" && isServer(member));

	const namesByIncarnation = new Map<number, readonly string[]>();
	for (const { name, tags } of servers) {
		const incarnation = readIncarnation(tags);
		const names = namesByIncarnation.get(incarnation) ?? [];
		namesByIncarnation.set(incarnation, [...names, name]);
	}
	return namesByIncarnation;
}

/**
 * Filters out the servers that this agent must not use. The first member is the agent itself. In its own datacenter, it
 * uses only servers of its own incarnation. In every other datacenter, it uses the newest incarnation among the servers
 * that have not left.
 */
export function withoutOtherIncarnations<Member extends TaggedMember>(members: readonly Member[]): readonly Member[] {
	const [self] = members;
	const wasAnyRestored = members.some(({ tags }) => tags[incarnationTag] !== undefined);
	if (self === undefined || !wasAnyRestored) return members;

	const incarnationByDatacenter = new Map<string | undefined, number>();
	const servers = members.filter((member) => member.status !== "left" && isServer(member));
	for (const { tags } of servers) {
		const newestSoFar = incarnationByDatacenter.get(tags["dc"]) ?? 0;
		incarnationByDatacenter.set(tags["dc"], Math.max(newestSoFar, readIncarnation(tags)));
	}
	incarnationByDatacenter.set(self.tags["dc"], readIncarnation(self.tags));

	return members.filter((member) => {
		if (!isServer(member)) return true;
		const usableIncarnation = incarnationByDatacenter.get(member.tags["dc"]) ?? 0;
		return readIncarnation(member.tags) === usableIncarnation;
	});
}
