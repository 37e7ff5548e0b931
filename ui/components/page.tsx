import { type ComponentChildren, createContext } from "preact";
import { useContext, useEffect, useId, useRef } from "preact/hooks";
import { currentAsOf, type Failure, type Live, staleness } from "../api/live.ts";
import { openLogin } from "../api/login.ts";
import { headline } from "../api/situation.ts";
import { isAnonymous } from "../api/token.ts";
import { navigationCount } from "../router.ts";
import { settings } from "../settings.ts";
import { formatTime } from "./time.tsx";

interface HeadingProps {
	readonly text: string;
	/** The tab's title. It defaults to `text`, preceded by a summary of the datacenter's problems if there are any. */
	readonly tab?: string;
}

/**
 * The heading of a page. It takes the focus after a navigation, so that screen readers announce the new page, unless
 * the user is typing, for example in a search field.
 */
export function Heading({ text, tab }: HeadingProps) {
	const heading = useRef<HTMLHeadingElement>(null);
	const { state, text: statusText } = headline.value;
	const title = tab ?? (state === "critical" || state === "warning" ? `${statusText} · ${text}` : text);

	useEffect(() => {
		document.title = `${title} · disco`;
	}, [title]);

	// A page that sets `tab` may change its heading without a navigation, so it takes the focus only when it is mounted.
	useEffect(() => {
		const isTyping = document.activeElement instanceof HTMLInputElement;
		if (navigationCount.peek() > 0 && !isTyping) heading.current?.focus({ preventScroll: true });
	}, [tab === undefined && text]);

	return (
		<h1 ref={heading} tabIndex={-1}>
			{text}
		</h1>
	);
}

interface TitleProps {
	readonly text: string;
	/** Links to the parent pages. */
	readonly before?: ComponentChildren;
	readonly badge?: ComponentChildren;
	/** A sentence below the heading. */
	readonly about?: ComponentChildren;
	/** The page's filters and actions. */
	readonly children?: ComponentChildren;
}

/** The header of a page: its heading, with optional breadcrumbs, badge, description and actions. */
export function Title({ text, before, badge, about, children }: TitleProps) {
	return (
		<div class="title">
			<div>
				<div class="name">
					{before}
					<Heading text={text} />
					{badge}
				</div>
				{about && <p>{about}</p>}
			</div>
			{children && <div class="actions">{children}</div>}
		</div>
	);
}

interface SectionProps {
	readonly title: string;
	readonly actions?: ComponentChildren;
	readonly children: ComponentChildren;
}

export function Section({ title, actions, children }: SectionProps) {
	const id = useId();
	return (
		<section class="section" aria-labelledby={id}>
			<div class="heading">
				<h2 id={id}>{title}</h2>
				{actions}
			</div>
			{children}
		</section>
	);
}

const IsPartial = createContext(false);

/** Says that a list inside `Loaded` has no entries, unless they may only be hidden from the token. */
export function Empty({ children }: { readonly children: ComponentChildren }) {
	return useContext(IsPartial) ? null : <p class="empty">{children}</p>;
}

interface LoadedProps<T> {
	readonly live: Live<T>;
	readonly children: (value: T) => ComponentChildren;
}

/**
 * Renders `children` with the data, below at most one notice: a denied permission, another failure, or entries that
 * ACLs may have hidden. Shows a skeleton until the data arrives.
 */
export function Loaded<T>({ live, children }: LoadedProps<T>) {
	const { value, isPartial } = live;
	const failure = live.failure?.status === 403 ? live.failure : (staleness.value ?? live.failure);
	const readAt = live.failure === undefined && value !== undefined ? currentAsOf(live) : live.readAt;

	return (
		<>
			{failure?.status === 403 && settings.acls ? (
				<PermissionDenied {...failure} />
			) : failure !== undefined ? (
				<p class="notice critical" role="alert">
					{failure.message} (since {formatTime(failure.since)}). The page keeps trying.
					{readAt !== undefined && ` The data below is as of ${formatTime(readAt)}.`}
				</p>
			) : isAnonymous() ? (
				<p class="notice">
					Some entries may be hidden until you log in.
					<button type="button" class="small" onClick={openLogin}>
						Log in
					</button>
				</p>
			) : (
				isPartial && <p class="notice">Some entries are hidden from this token.</p>
			)}
			<IsPartial.Provider value={isPartial}>{value !== undefined && children(value)}</IsPartial.Provider>
			{value === undefined && failure === undefined && <Skeleton />}
		</>
	);
}

/** Names the missing permission instead of showing the server's full error message. */
export function PermissionDenied({ message }: Pick<Failure, "message">) {
	const permission = /lacks permission '([^']+)'/.exec(message)?.[1];
	return (
		<p class="empty" role="alert">
			{permission === undefined ? message : `You need a token with ${permission} to see this.`}
			<button type="button" onClick={openLogin}>
				{isAnonymous() ? "Log in" : "Log in with another token"}
			</button>
		</p>
	);
}

/** Grey placeholder rows for data that has not arrived yet. */
export function Skeleton() {
	return (
		<div class="skeleton" aria-busy="true">
			<span class="hidden">Loading</span>
			<i />
			<i />
			<i />
		</div>
	);
}
