namespace Baton.Kafka.Tests.Golden;

/// <summary>
/// Golden bytes with random damage: a decoder reads them or refuses them, and takes no more memory than their length allows.
/// </summary>
internal static class DamagedBytes
{
    /// <param name="golden">What is damaged.</param>
    /// <param name="rounds">How often.</param>
    /// <param name="maxAllocated">Bytes that one reading may allocate.</param>
    /// <param name="read">Reads them; false where there was nothing to read.</param>
    public static void AreReadOrRefused(byte[][] golden, int rounds, long maxAllocated, Func<byte[], bool> read)
    {
        var (random, seed) = (new Random(Seeds.First), Seeds.First);
        var (taken, refused) = (0, 0);
        for (var i = 0; i < rounds; i++)
        {
            var bytes = Mutation.Of(golden[random.Next(golden.Length)], random);
            var before = GC.GetAllocatedBytesForCurrentThread();
            try
            {
                taken += read(bytes) ? 1 : 0;
            }
            catch (KafkaFormatException)
            {
                refused++;
            }
            catch (Exception e)
            {
                Assert.Fail($"BATON_SEED={seed}, round {i}: {Convert.ToHexString(bytes)}: {e}");
            }

            var allocated = GC.GetAllocatedBytesForCurrentThread() - before;
            Assert.True(allocated < maxAllocated, $"BATON_SEED={seed}, round {i}: {allocated} bytes for {Convert.ToHexString(bytes)}");
        }

        Assert.True(taken > 0 && refused > 0, $"BATON_SEED={seed}: {taken} read, {refused} refused");
    }
}
