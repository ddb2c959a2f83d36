using Baton.Core.Log.Wal;

namespace Baton.Core.Tests.Log.Wal;

public sealed class Crc32CTests
{
    [Fact, Tier(Tier.Gate)]
    public void Input_of_every_length_has_the_checksum_that_the_polynomial_gives_bit_by_bit()
    {
        var bytes = new byte[26_000];
        new Random(1).NextBytes(bytes);
        var running = Crc32C.Start;

        // From an odd address.
        for (var length = 1; length < bytes.Length; length++)
        {
            running ^= bytes[length];
            for (var bit = 0; bit < 8; bit++)
            {
                running = (running >> 1) ^ ((running & 1) * 0x82F6_3B78);
            }

            Assert.Equal(~running, Crc32C.Compute(bytes.AsSpan(1, length)));
        }
    }
}
