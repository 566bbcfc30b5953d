package hollowcast;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A class with one field gets a stored value only if the name of that field asks for it. */
class WrapperTest extends Fixture {
    record Brand(String country) { }

    record Product(Brand brand) { }

    record BrandKey(String value) { }

    record Keyed(BrandKey brand) { }

    private void publish(String... options) throws Exception {
        Files.writeString(folder.resolve("products.csv"), "id,brand\n1,B-2\n");
        Files.writeString(folder.resolve("brands.csv"), "id,name\nB-2,Bolt\n");
        run("publish", options);
    }

    @Test
    void aFieldThatTheReferencedTypeLacksIsNotItsKey() throws Exception {
        record Needy(long founded) { }
        record Founded(Needy brand) { }

        publish("Product=products.csv", "Brand=brands.csv", "--key=Product=id", "--key=Brand=id",
                "--reference=Product.brand=Brand");
        Consumer consumer = dataset.open(builder -> builder.require(Product.class));
        assertEquals(new Brand(null), consumer.state().table(Product.class).get(1).brand);
        until(() -> consumer.status().unfilledFields().equals(List.of("Brand.country")));
        assertEquals(new BrandKey("B-2"), consumer.state().table("Product", Keyed.class).get(1).brand);
        rejects("Needy.founded is not among", () -> consumer.state().table("Product", Founded.class));
    }

    @Test
    void aPlainValueIsNotAnyFieldOfAClass() throws Exception {
        publish("Product=products.csv", "--key=id");
        State state = dataset.open().state();
        rejects("Product.brand is stored as Text, which is not the country of", () -> state.table(Product.class));
        assertEquals(new BrandKey("B-2"), state.table("Product", Keyed.class).get(1).brand);
    }

    @Test
    void aKeyWithAnyFieldReturnsAsItWasPublished() {
        record Sku(String text) { }
        @PrimaryKey("sku")
        record Item(Sku sku, String title) { }
        @PrimaryKey("id")
        record Order(int id, Item item) { }

        var order = new Order(1, new Item(new Sku("T-1"), "Teapot"));
        assertEquals(order, dataset.publish(List.of(order)).open().state().table(Order.class).get(1));
    }
}
