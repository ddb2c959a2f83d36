namespace Baton.TestLibrary;

/// <summary>
/// <c>Assert.All</c> that fails on an empty sequence, so that code which returns nothing cannot pass. Where an empty sequence is right, use
/// <c>Assert.DoesNotContain</c> or a loop.
/// </summary>
internal static class Every
{
    public static void Item<T>(IEnumerable<T> items, Action<T> assert) => Item(items, (item, _) => assert(item));

    public static void Item<T>(IEnumerable<T> items, Action<T, int> assert)
    {
        var all = items.ToList();
        Assert.NotEmpty(all);
#pragma warning disable RS0030 // The sequence is not empty.
        Assert.All(all, assert);
#pragma warning restore RS0030
    }
}
