import { useSignal } from "@preact/signals";
import type { UserEvent } from "../../protocol/api/index.ts";
import { useLive } from "../api/live.ts";
import { denialBeforeName, describeMissing } from "../api/permissions.ts";
import { isDenial } from "../api/request.ts";
import { fireEvent, readUserEvents } from "../api/user-events.ts";
import { Button } from "../components/button.tsx";
import { SearchField } from "../components/choices.tsx";
import type { Field } from "../components/fields.ts";
import { matchesFilter, NoMatches } from "../components/filter.tsx";
import { Form } from "../components/form.tsx";
import { notify } from "../components/notices.tsx";
import { Empty, Loaded, Title } from "../components/page.tsx";
import { Name, Table } from "../components/table.tsx";
import { currentPage } from "../router.ts";
import { settings } from "../settings.ts";

const filterHint = "Regular expression. Agents that do not match ignore the event.";
const fields: readonly Field[] = [
	{ name: "name", label: "Name", isRequired: true },
	{ name: "payload", label: "Payload", hint: "About 400 bytes. A long name or filters leave less room." },
	{ name: "node", label: "Nodes", hint: filterHint },
	{ name: "service", label: "Services", hint: filterHint },
	{ name: "tag", label: "Service tags", hint: filterHint },
];

/** Lists the user events that this agent has received, and lets the user fire new ones. */
export function EventsPage() {
	const live = useLive(readUserEvents).value;
	const isFormOpen = useSignal(false);
	const toggleForm = () => {
		isFormOpen.value = !isFormOpen.value;
	};
	const { datacenter } = currentPage.value;

	return (
		<>
			<Title text="Events" about="This agent keeps the latest 256 events until it stops.">
				<SearchField label="Filter by name or payload" />
				<Button shortcut="n" denial={denialBeforeName} onClick={toggleForm}>
					Fire an event…
				</Button>
			</Title>
			{datacenter !== settings.datacenter && (
				<p class="notice">
					This agent receives only the events of {settings.datacenter}, so those of {datacenter} are not shown. New
					events are fired in {datacenter}.
				</p>
			)}
			{isFormOpen.value && <NewEventForm close={toggleForm} />}
			<Loaded live={live}>
				{(events) =>
					events.length > 0 ? (
						<EventTable events={events} />
					) : (
						<Empty>
							<span>
								This agent has received no events. An event is a short message to all agents. Run{" "}
								<code>disco watch -type=event</code> to handle events.
							</span>
						</Empty>
					)
				}
			</Loaded>
		</>
	);
}

function NewEventForm({ close }: { readonly close: () => void }) {
	return (
		<section class="card" aria-label="Fire an event">
			<Form
				fields={fields}
				verb="Fire"
				run={async ({ name: typed = "", payload = "", node = "", service = "", tag = "" }) => {
					const name = typed.trim();
					if (name === "") throw new Error("Type a name.");

					await fireEvent({ name, payload, node, service, tag }).catch((error: unknown) => {
						// This denial has Consul's text, which does not name the permission.
						throw isDenial(error) && error.message.endsWith("Permission denied")
							? new Error(describeMissing({ Resource: "event", Access: "write", Segment: name }))
							: error;
					});

					const { datacenter } = currentPage.peek();
					const condition =
						node + service + tag === "" ? "once this agent receives it" : "only if this agent matches its filters";
					notify(
						datacenter === settings.datacenter
							? `${name} was fired. It will appear below ${condition}.`
							: `${name} was fired in ${datacenter}.`,
					);
					close();
				}}
			>
				<Button onClick={close}>Cancel</Button>
			</Form>
		</section>
	);
}

function EventTable({ events }: { readonly events: readonly UserEvent[] }) {
	const rows = events
		.map((event) => ({ event, payload: decodePayload(event) }))
		.filter(({ event, payload }) => matchesFilter(event.Name, event.ID, payload, describeFilters(event)));
	if (rows.length === 0) return <NoMatches />;

	return (
		<Table
			label="Events, newest first"
			rows={rows}
			rowKey={({ event }) => event.ID}
			rowName={({ event }) => event.Name}
			details={({ event, payload }) => (
				<div class="check">
					{payload !== "" && <pre>{payload}</pre>}
					<p class="quiet">
						ID: <code>{event.ID}</code>
					</p>
				</div>
			)}
			columns={[
				{ label: "Event", width: "25%", cell: ({ event }) => <Name icon="events" text={event.Name} /> },
				{ label: "Payload", class: "below", cell: ({ payload }) => <code>{payload}</code> },
				{ label: "Only for", width: "25%", class: "beside quiet", cell: ({ event }) => describeFilters(event) },
			]}
		/>
	);
}

/** Returns the payload as text, or in hex if it is not UTF-8. */
function decodePayload({ Payload: base64 }: UserEvent): string {
	const bytes = Uint8Array.from(atob(base64 ?? ""), (char) => char.charCodeAt(0));
	try {
		return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
	} catch {
		return [...bytes].map((byte) => byte.toString(16).padStart(2, "0")).join(" ");
	}
}

/** Describes the filters that an event was fired with: `node web-.*, tag canary`. */
function describeFilters({ NodeFilter: node, ServiceFilter: service, TagFilter: tag }: UserEvent): string {
	const filters = { node, service, tag };
	return Object.entries(filters)
		.filter(([, value]) => value !== "")
		.map(([name, value]) => `${name} ${value}`)
		.join(", ");
}
