/** Returns the SVG path of a circle with its centre at `x`, `y` and the radius `r`. */
const ring = (x: number, y: number, r: number) =>
	`M${x - r} ${y}a${r} ${r} 0 1 0 ${2 * r} 0a${r} ${r} 0 1 0 ${-2 * r} 0`;

/** Returns the SVG path of a rectangle with rounded corners. */
const box = (x: number, y: number, width: number, height: number) =>
	`M${x + 1.5} ${y}h${width - 3}q1.5 0 1.5 1.5v${height - 3}q0 1.5-1.5 1.5h${3 - width}q-1.5 0-1.5-1.5v${3 - height}q0-1.5 1.5-1.5`;

/** The SVG path of each icon, on a 16 by 16 grid. */
const paths = {
	overview: "M1.5 8.5h3l2-5.5 3 10 2-4.5h3",
	changes: `${ring(8, 8, 6.2)}M8 4.5V8l2.4 1.5`,
	routes: `${ring(8, 8, 6.2)}M8 1.8a2.6 6.2 0 1 0 0 12.4a2.6 6.2 0 1 0 0-12.4M2 8h12`,
	services: "M8 1.7l5.7 3.1v6.4L8 14.3l-5.7-3.1V4.8zM2.5 5L8 8l5.5-3M8 8v6",
	kv: `${ring(5, 11, 3)}M7.2 8.8L13.5 2.5M11.3 4.7l2.2 2.2`,
	locks: `${box(3, 7, 10, 7)}M5.3 7V4.9a2.7 2.7 0 0 1 5.4 0V7`,
	nodes: `${box(2, 2.25, 12, 4.75)}${box(2, 9, 12, 4.75)}M4.6 4.65h.5M4.6 11.35h.5`,
	cluster: `${ring(8, 3.5, 2)}${ring(3.5, 12, 2)}${ring(12.5, 12, 2)}M7 5.4l-2.6 4.8M9 5.4l2.6 4.8M5.5 12h5`,
	acls: "M8 1.7l5.3 1.9v4.2c0 3-2.2 5.3-5.3 6.5-3.1-1.2-5.3-3.5-5.3-6.5V3.6z",
	tools: `${box(1.75, 2.75, 12.5, 10.5)}M4.7 6.2L6.6 8l-1.9 1.8M8.6 10h2.6`,
	events: "M9 1.7L3.2 9.2h4.3L7 14.3l5.8-7.5H8.5z",
	queries: "M2.2 3h11.6L9.5 8.4v4.1l-3 1.3V8.4z",
	folder: "M2 4q0-1 1-1h3l1.5 2H13q1 0 1 1v6q0 1-1 1H3q-1 0-1-1z",
	lost: "M6 2.3h6.6A1.4 1.4 0 0 1 14 3.7v1.9A1.4 1.4 0 0 1 12.6 7H10.5M5 7H3.4A1.4 1.4 0 0 1 2 5.6V4M7 9H3.4A1.4 1.4 0 0 0 2 10.4v1.9a1.4 1.4 0 0 0 1.4 1.4h8.2M12.4 9A1.5 1.5 0 0 1 14 10.6M4.6 11.35h.5M1.8 1.3l12.8 13.4",
	balancer: "M1.8 8H6c3 0 2.5-4.5 5.5-4.5H14M6 8c3 0 2.5 4.5 5.5 4.5H14M6 8h8",
	search: `${ring(7, 7, 4.5)}M10.4 10.4l3.4 3.4`,
	settings: `M2 5h6M12 5h2M2 11h2M8 11h6${ring(10, 5, 2)}${ring(6, 11, 2)}`,
	menu: "M2.5 4.2h11M2.5 8h11M2.5 11.8h11",
	eye: `M1.5 8C3 5.2 5.3 3.7 8 3.7s5 1.5 6.5 4.3c-1.5 2.8-3.8 4.3-6.5 4.3S3 10.8 1.5 8z${ring(8, 8, 2)}`,
	copy: `${box(5.5, 5.5, 8, 8)}M3.3 10.3a1.6 1.6 0 0 1-.8-1.4V4.1a1.6 1.6 0 0 1 1.6-1.6h4.8a1.6 1.6 0 0 1 1.4.8`,
	right: "M6.2 4l4 4-4 4",
	down: "M4.5 6.5L8 10l3.5-3.5",
	out: "M4.5 11.5l7-7M5.5 4.5h6v6",
	close: "M4 4l8 8m0-8l-8 8",
} as const;

export type IconName = keyof typeof paths;

/** A decorative icon, for use next to text or in a button with its own label. Screen readers skip it. */
export function Icon({ name }: { readonly name: IconName }) {
	return (
		<svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
			<path d={paths[name]} />
		</svg>
	);
}

export function Logo() {
	return (
		<svg class="logo" viewBox="0 0 16 16" aria-hidden="true">
			<path
				d={ring(8, 8, 7.8) + ring(8, 8, 2.6) + ring(8, 8, 1)}
				fill="currentColor"
				fill-rule="evenodd"
				stroke="none"
			/>
			<path d="M2.9 7.1a5.2 5.2 0 0 1 4.2-4.2M13.1 8.9a5.2 5.2 0 0 1-4.2 4.2" fill="none" stroke-width=".9" />
		</svg>
	);
}
