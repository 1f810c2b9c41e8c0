import { href } from '../../common/address.ts';

export function ZnodeLink({ path }: { path: string }) {
  return (
    <a class="mono" href={href('znodes', { path })}>
      {path}
    </a>
  );
}
