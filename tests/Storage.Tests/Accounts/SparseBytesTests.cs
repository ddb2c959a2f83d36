namespace Baton.Storage.Tests.Accounts;

public sealed class SparseBytesTests
{
    [Fact, Tier(Tier.Gate)]
    public void Any_range_reads_as_it_was_appended()
    {
        var (random, sparse, plain) = (new Random(1), new SparseBytes(), new List<byte>());
        for (var append = 0; append < 500; append++)
        {
            var bytes = new byte[random.Next(2_000)];
            var first = random.Next(bytes.Length);
            random.NextBytes(bytes.AsSpan(first, random.Next(bytes.Length - first)));
            random.NextBytes(bytes.AsSpan(0, Math.Min(bytes.Length, random.Next(3))));

            sparse.Append(bytes);
            plain.AddRange(bytes);

            var offset = random.Next(plain.Count);
            var count = random.Next(Math.Min(5_000, plain.Count - offset + 1));
            Assert.Equal(plain.GetRange(offset, count), sparse.Read(offset, count));
        }

        Assert.Equal(plain, sparse.Read(0, sparse.Length));
    }
}
