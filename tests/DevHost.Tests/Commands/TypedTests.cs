using Baton.DevHost.Commands;

namespace Baton.DevHost.Tests.Commands;

public sealed class TypedTests
{
    [Theory]
    [InlineData(@"C:\src\.baton", true, @"C:\src\.baton")]
    [InlineData(@"C:\O'Neil $x", true, @"'C:\O''Neil $x'")]
    [InlineData(@"C:\O’Neil", true, @"'C:\O’’Neil'")]
    [InlineData("/o'neil $x", false, @"'/o'\''neil $x'")]
    [InlineData(@"/a\b", false, @"'/a\b'")]
    public void A_printed_path_is_quoted_for_the_shell(string path, bool forPowerShell, string printed) =>
        Assert.Equal(printed, Typed.Path(path, forPowerShell));
}
