/**
 * The reported version. Tools use the leading number to choose a protocol, so it names the ZooKeeper release
 * that this server matches.
 */
export const SERVER_VERSION = '3.9.5-streamkeeper';
