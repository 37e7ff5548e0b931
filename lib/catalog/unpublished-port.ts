/**
 * The registrator of disco-edge sets this Meta key, to the container's port, on an instance with port 0 whose name can
 * serve only to be looked up, so that `disco status` can report it.
 */
export const unpublishedPortKey = "disco_unpublished_port";
