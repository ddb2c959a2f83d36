namespace Baton.TestLibrary;

/// <summary>A program's randomness from <see cref="Seeds.First"/>. Threads share it, as they share the real one.</summary>
internal sealed class SeededRandom() : Random(Seeds.First)
{
    private readonly Lock _lock = new();

    public override int Next() => Next(int.MaxValue);

    // In a derived class, the methods for numbers in a range call this one.
    protected override double Sample()
    {
        lock (_lock)
        {
            return base.Sample();
        }
    }
}
