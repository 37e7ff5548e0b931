import type { Consumer } from "../../protocol/api/index.ts";
import { readConsumers, type Subject, usePolled } from "../api/tools.ts";
import { linkTo } from "../router.ts";
import { listNames } from "../words.ts";
import { Icon } from "./icon.tsx";
import { Skeleton } from "./page.tsx";
import { formatTime, Time } from "./time.tsx";

/** Maximum number of hosts or files that a row lists. */
const namesMax = 10;

/** Lists the programs that depend on a service, node, key or folder. Each program has one row. */
export function UsedBy({ of }: { readonly of: Subject }) {
	return <ConsumerList key={JSON.stringify(of)} of={of} />;
}

function ConsumerList({ of }: { readonly of: Subject }) {
	const { value, failure, readAt = 0, isPartial } = usePolled((signal) => readConsumers(of, signal));
	if (value === undefined) {
		return failure === undefined ? <Skeleton /> : <p class="empty">Failed to load the list: {failure.message}</p>;
	}

	const programs = Map.groupBy(value, ({ Kind, Client, Service }) => `${Kind} ${Client} ${Service}`);
	return (
		<>
			{value.length === 0 ? (
				<p class="empty">No program is known to use it.</p>
			) : (
				<ul class="box entries" aria-label="Used by">
					{[...programs].map(([key, uses]) => (
						<Program key={key} uses={uses} />
					))}
				</ul>
			)}
			{failure !== undefined && <p class="quiet">{`This list is as of ${formatTime(readAt)}: ${failure.message}.`}</p>}
			{isPartial && <p class="quiet">Some entries are hidden from this token.</p>}
		</>
	);
}

/**
 * The row for one program, which combines its uses on all hosts. It shows the files that the program writes, or else
 * the DNS names that it looked up, or else the requests that it watches.
 */
function Program({ uses }: { readonly uses: readonly Consumer[] }) {
	const { Service: service, Kind: kind, Client: client } = uses[0] as Consumer;
	const listDistinct = (all: readonly string[]) => listNames([...new Set(all)].sort(), namesMax);
	const files = uses.flatMap(({ Files }) => Files);

	const isDns = kind === "dns";
	const times =
		files.length > 0 ? files.map(({ ChangedAt }) => ChangedAt) : uses.map((use) => (isDns ? use.LastSeen : use.Since));
	const targets =
		files.length > 0 ? files.map(({ Destination, Name }) => Destination || Name) : uses.map(({ Request }) => Request);

	// A program that is identified by its service needs no generic name.
	const fallbackName = service !== "" ? "" : isDns ? "DNS client" : "HTTP client";

	return (
		<li>
			<span>
				<Icon name={isDns ? "search" : "tools"} />
				<b>
					{service !== "" && <a href={linkTo("services", service)}>{service}</a>} {client || fallbackName}
				</b>{" "}
				<span class="quiet">on {listDistinct(uses.map(({ Host }) => Host))}</span>
			</span>
			<span class="quiet">
				{files.length > 0 ? "Writes" : isDns ? "Looked up" : "Watches"} <code>{listDistinct(targets)}</code>
			</span>
			<Time at={times.sort().at(-1)} />
		</li>
	);
}
