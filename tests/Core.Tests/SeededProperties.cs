using FsCheck;
using Microsoft.FSharp.Core;

namespace Baton.Core.Tests;

/// <summary>FsCheck with <see cref="Seeds.First"/>. By itself it takes a new seed in every run.</summary>
internal static class SeededProperties
{
    public static Rnd Seed => new((ulong)Seeds.First);

    public static void AssertHolds(this Property property, int cases = 100) =>
        property.Check(Config.QuickThrowOnFailure.WithMaxTest(cases).WithReplay(FSharpOption<Replay>.Some(new Replay(Seed, null))));
}
