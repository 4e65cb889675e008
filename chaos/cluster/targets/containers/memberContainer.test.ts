import { freeze } from './memberContainer';

describe('pausing a container', () => {
  const failingOnce = (message: string) => ({
    pause: jest.fn(() => Promise.resolve()).mockRejectedValueOnce(new Error(message)),
  });

  it('is retried when the engine could not freeze the container', async () => {
    const container = failingOnce('OCI runtime pause failed: unable to freeze');
    await freeze(container);
    expect(container.pause).toHaveBeenCalledTimes(2);
  });

  it('is not retried if the engine reports any other error', async () => {
    await expect(freeze(failingOnce('is not running'))).rejects.toThrow('is not running');
  });
});
