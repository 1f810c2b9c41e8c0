/**
 * The reported version. Tools use the leading number to choose a protocol, so it names the ZooKeeper release
 * that this server matches.
 */
export const SERVER_VERSION = '3.9.5-streamkeeper';

/** The version for monitors, some of which fail without a date. The date is that of the matched release. */
export const FULL_VERSION = `${SERVER_VERSION}, built on 2026-02-11 20:18 UTC`;
