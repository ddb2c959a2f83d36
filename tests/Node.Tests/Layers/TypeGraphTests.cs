using Baton.Node.Tests.Layers.Planted;

namespace Baton.Node.Tests.Layers;

public sealed class TypeGraphTests
{
    private static readonly TypeGraph Graph = new(typeof(TargetException).Assembly, typeof(TargetException).Namespace!);

    [Theory]
    [InlineData(typeof(InBaseTypeException))]
    [InlineData(typeof(InInterface))]
    [InlineData(typeof(IInSignature))]
    [InlineData(typeof(IInConstraint<>))]
    [InlineData(typeof(InAttributeArgument))]
    [InlineData(typeof(InNamedAttributeArgument))]
    [InlineData(typeof(InMethodGenericArgument))]
    [InlineData(typeof(InTypeGenericArgument))]
    [InlineData(typeof(InTypeTest))]
    [InlineData(typeof(InFieldRead))]
    [InlineData(typeof(InCatch))]
    [InlineData(typeof(InAsyncLambda))]
    [InlineData(typeof(InLocalIterator))]
    [InlineData(typeof(InMethodGroup))]
    public void A_single_mention_is_a_reference_between_the_outermost_types(Type planted) =>
        Assert.Contains(nameof(TargetException), ReferencedBy(planted));

    [Fact]
    public void A_type_references_only_what_it_mentions_itself() => Assert.Equal([nameof(InMethodGroup)], ReferencedBy(typeof(Unrelated)));

    [Fact]
    public void The_callers_of_a_method_are_the_outermost_types_that_call_it_or_make_a_delegate_of_it()
    {
        Assert.Equal(
            ["(root).InAsyncLambda", "(root).InLocalIterator", "(root).InMethodGroup"],
            Graph.CallersOf(typeof(TargetException), nameof(TargetException.Call)));
        Assert.Empty(Graph.CallersOf(typeof(TargetException), nameof(TargetException.NeverCalled)));
        Assert.Empty(Graph.CallersOf(typeof(Unrelated), nameof(Unrelated.Call)));
    }

    [Fact]
    public void Top_level_statements_belong_to_the_root_folder() =>
        Assert.Contains(SourceProject.Named("Node").Types.References, r => r.From == new Symbol(Symbol.Root, "Program"));

    private static string[] ReferencedBy(Type type) => [.. Graph.References.Where(r => r.From.Name == type.Name).Select(r => r.To.Name)];
}
