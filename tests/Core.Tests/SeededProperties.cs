using FsCheck;
using Microsoft.FSharp.Core;

namespace Baton.Core.Tests;

/// <summary>FsCheck with <see cref="Seeds.First"/>. By itself it takes a new seed in every run.</summary>
internal static class SeededProperties
{
    /// <summary>Each <paramref name="round"/> has other cases.</summary>
    public static Rnd Seed(int round = 0) => new(((ulong)round << 32) + (ulong)Seeds.First);

    public static void AssertHolds(this Property property, int cases = 100, int round = 0) =>
        property.Check(Config.QuickThrowOnFailure.WithMaxTest(cases).WithReplay(FSharpOption<Replay>.Some(new Replay(Seed(round), null))));
}
