using Baton.Core.Http.Messages;

namespace Baton.Core.Tests.Http;

public sealed class HeaderTextTests
{
    [Theory]
    [InlineData("anna@ops1", "anna@ops1")]
    [InlineData("100% sure, it burns", "100% sure, it burns")]
    [InlineData("Jürgen", "UTF-8''J%C3%BCrgen")]
    [InlineData("two\nlines", "UTF-8''two%0Alines")]
    [InlineData(" a space before", "UTF-8''%20a%20space%20before")]
    [InlineData("utf-8''x", "UTF-8''utf-8%27%27x")]
    [InlineData("🔥", "UTF-8''%F0%9F%94%A5")]
    public void Text_comes_through_a_header_as_it_was(string text, string header)
    {
        Assert.Equal(header, HeaderText.Of(text));
        Assert.Equal(text, HeaderText.Read(header));
    }
}
