import { javaAbs, javaStringHash } from '../../../base/java-hash.ts';

/**
 * Partitions a key like the producer of Kafka 0.8: by the Java hash code of the string (`DefaultPartitioner`)
 * or byte array (`ByteArrayPartitioner`). Later producers use murmur2 and choose different partitions.
 */
export function partitionOfKey(key: string | Uint8Array, partitionCount: number): number {
  const hash = typeof key === 'string' ? javaStringHash(key) : javaBytesHash(key);
  return javaAbs(hash) % partitionCount;
}

/** `java.util.Arrays.hashCode(byte[])`. */
function javaBytesHash(bytes: Uint8Array): number {
  let hash = 1;
  for (const byte of bytes) hash = (Math.imul(hash, 31) + ((byte << 24) >> 24)) | 0;
  return hash;
}
